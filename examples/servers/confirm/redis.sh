# The questions of a trial of confirm.sh to Redis or Valkey. `name` is one of the two, and its Unix socket is `socket`.

ask() { "$name-cli" -e -s socket "$@"; }

# True once the latest background job has loaded its data, or has failed to.
answers_or_has_exited() { ask get key || ! kill -0 $!; }
