# Starts its arguments as the shim of a version manager does: after subshells, pipes and children.
first=$(seq 100000 | sort -r | head -n 1)
(sleep 0.01; echo "$first $RANDOM $(date +%N)") >&2 &
wait
"$@"
