#!/bin/sh
# Runs until Ctrl+C. One core compares random histories, and the others explore seeds. Both save their findings as scenarios.
set -eu
out="explored-$(date +%F)"
cores=$(nproc)
node dist/test/histories/run.js --seeds "$(date +%s).." --out "$out" &
histories=$!
trap 'kill "$histories"' EXIT
trap 'exit 130' INT TERM
node bin/baton.js scenario explore --minutes 1000000 --jobs "$((cores > 1 ? cores - 1 : 1))" --out "$out"
