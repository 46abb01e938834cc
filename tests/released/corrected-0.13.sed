# SPDX-License-Identifier: GPL-2.0
# corrected-0.13.sed - edits to the tests of 0.13, so that they apply to today's code.

# An old module must now be upgraded to 0.13 first.
s/'module is older than 0.12\.\*install 0.12 first'/'module is older than 0.13.*install 0.13 first'/
