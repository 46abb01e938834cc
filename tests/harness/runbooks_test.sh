#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# runbooks_test.sh - pages.py must notice a runbook that is untested or malformed. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

reboot=Documentation/runbooks/reboot.rst cases=tests/runbooks/cases.sh

# edited FILE SCRIPT: checks a copy of the manual and the cases, after sed has changed FILE.
edited() {
	copy Documentation $cases
	sed -i "$2" "$tmp/tree/$1"
	tests/runbooks/pages.py check "$tmp/tree/Documentation" "$tmp/tree/$cases" tests/runbooks/{release,program}.sh \
		tests/module/suites/production-guest.sh
}

accepts "the manual as it is" edited $reboot ''
rejects "a new runbook" "no case follows the runbook 'New'" edited $reboot '$a \\nNew\n===\n\n1. Reboot.'
rejects "a runbook on another page" 'no case follows' edited Documentation/why.rst '$a \\n#. **On node1**, reboot.'
rejects "a case that never runs" 'no case follows' edited $cases '/^t .* t_reboot$/d'
rejects "a step without a machine" 'on which machine' edited $reboot 's/^4\. \*\*On that machine\*\*/4. Now/'
rejects "a gap in the numbers" 'has the number 8' edited $reboot 's/^7\. /8. /'
rejects "a command without a prompt" 'neither a transcript' edited $reboot 's/# systemctl reboot/reboot/'
rejects "no final check" 'last step is no check' edited $reboot '/^7\. /,$s/raftctl health/raftctl status/'
rejects "an endless loop" 'run for ever' edited $reboot 's/# systemctl reboot/# until reboot; do :; done/'
rejects "no promise to the clients" 'what interruption' edited $reboot '/Interruption:/d'
rejects "a link to a section that does not exist" "Restore: .Let them join" edited Documentation/runbooks/restore.rst 's/`Let the other machines join/`Let them join/'
rejects "a shared section that no runbook reaches" "no case follows the runbook .Other" edited Documentation/runbooks/new-group.rst '$a \\nOther\n=====\n\n1. Reboot.'
tap_done
