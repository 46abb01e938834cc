// SPDX-License-Identifier: GPL-2.0
// page.js PAGE - prints which node the page of a run shows in trouble: the page's own script,
// without a browser.
"use strict";
const fs = require("fs");
const vm = require("vm");

const [, script, trace] = fs.readFileSync(process.argv[2], "utf8")
	.match(/<script>([^]*?)<\/script>\s*<script type="text\/plain" id="trace">([^]*?)<\/script>/);
const document = { title: "", getElementById: () => ({}), addEventListener: () => undefined };
const context = vm.createContext({ document, window: {}, trace });
const run = vm.runInContext(`${script}; read(trace); judge(); warp(); ({ troubles: run.troubles, WORDS })`, context);
for (const x of run.troubles)
	console.log(`${x.node.id ? `node ${x.node.id} ` : ""}${run.WORDS[x.word]}${x.why ? ` (${x.why})` : ""}`);
