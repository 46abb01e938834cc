// SPDX-License-Identifier: GPL-2.0
// page.js PAGE [LIST] - runs a page's script without a browser, and prints the nodes in trouble, or
// the elements of the expression LIST.
"use strict";
const fs = require("fs");
const vm = require("vm");

const [, script, trace] = fs.readFileSync(process.argv[2], "utf8")
	.match(/<script>([^]*?)<\/script>\s*<script type="text\/plain" id="trace">([^]*?)<\/script>/);
const document = { title: "", getElementById: () => ({}), addEventListener: () => undefined };
const context = vm.createContext({ document, window: {}, trace });
const shown = process.argv[3] || "run.troubles.map(describe)";
for (const line of vm.runInContext(`${script}; read(trace); judge(); warp(); ${shown}`, context))
	console.log(line);
