#!/bin/sh
# The pod of kubectl redoubt history, recover, diff and undo (docs/decisions/0207-a-history-command-has-a-pod.md).
#   history.sh wait FOLDER       the container's process: it lives as long as the command, and passes SIGTERM on to it
#   history.sh run FOLDER MARK   through kubectl exec: runs the command, so that its output is in no log
#   history.sh keep FOLDER MARK  through kubectl exec, before any run: the container lives for many commands, until our input ends
# A line of a zero byte, MARK and a word is for the plugin. FOLDER is where the two processes find each other.
here=${0%/*} folder=$2

if [ "$1" = wait ]; then
  stop='' seconds=120
  trap 'stop=yes' TERM INT
  until [ -s "$folder/session.pid" ]; do
    seconds=$((seconds - 1))
    [ -z "$stop" ] && [ "$seconds" -gt 0 ] || exit 0
    sleep 1
  done

  # The container's end would kill the command before it has deleted its branches.
  read -r session <"$folder/session.pid"
  while kill -0 "$session" 2>/dev/null; do
    if [ -n "$stop" ] && [ -s "$folder/command.pid" ] && read -r command <"$folder/command.pid"; then
      stop=''
      kill -TERM "$command" 2>/dev/null
    fi
    sleep 1
  done
  exit 0
fi

mark=$3
[ -s "$folder/session.pid" ] || echo $$ >"$folder/session.pid" || exit
printf '\000%s begin\n' "$mark" >&2

if [ "$1" = keep ]; then
  while read -r _; do :; done
  while read -r command 2>/dev/null <"$folder/command.pid" && kill -0 "$command" 2>/dev/null; do sleep 1; done
  exit 0
fi

# In the foreground: a shell makes a process in the background ignore SIGINT, and with it all of its children.
# shellcheck disable=SC2016 # the inner shell expands them
/bin/sh -c 'echo $$ >"$1/command.pid" && exec "$2/agent.sh" history' sh "$folder" "$here"
status=$?
: >"$folder/command.pid"

# kubectl may report success for a stream that was cut. The plugin closes our input when it has seen the end of both streams.
printf '\000%s end %s\n' "$mark" "$status"
printf '\000%s end %s\n' "$mark" "$status" >&2
while read -r _; do :; done
exit 0
