# Starts dockerd with the given flags, so that its containers count towards this container's limits.
#
# With cgroup v2, a privileged container sees all cgroups of the machine, and dockerd would put its containers
# at their root. With cgroup v1, the container sees only its own cgroups, and nothing needs to change.
while IFS=: read -r hierarchy _ own; do
  group=/sys/fs/cgroup$own
  if [ "$hierarchy" = 0 ] && [ -w "$group/cgroup.subtree_control" ]; then
    # A cgroup that contains processes cannot pass controllers on to its children.
    if ! mkdir -p "$group/engine"; then
      echo "warning: without a cgroup for the engine, the tested nodes run outside the pod's limits" >&2
      break
    fi
    while read -r pid; do
      echo "$pid" >"$group/engine/cgroup.procs" || [ ! -e "/proc/$pid" ]
    done <"$group/cgroup.procs"
    for controller in cpu cpuset io memory pids; do
      echo "+$controller" 2>/dev/null >"$group/cgroup.subtree_control" || : # the pod may lack it
    done
    set -- "$@" "--cgroup-parent=${own%/}/containers"
    break
  fi
done </proc/self/cgroup

# The official image prepares iptables and mounts. If the first argument is dockerd, it adds no TCP listener.
if command -v dockerd-entrypoint.sh >/dev/null; then
  exec dockerd-entrypoint.sh dockerd "$@"
fi
exec dockerd "$@"
