# Starts three nodes of Garage on this computer, with the bucket `test`. They end with the script that sources this file.
# Needs garage and curl on the PATH, and the ports 39000 to 39021 of loopback.
folder=$(mktemp -d) pids=() key=GK$(printf %024d 0) secret=$(printf %064d 0)
trap 'exec 2>/dev/null; kill -9 "${pids[@]}"; wait; rm -r "$folder"' EXIT
cd "$folder"
export RUST_LOG=error

start() {
    garage -c "$1.toml" server 2>>log &
    pids[$1]=$!
    until curl -so /dev/null "127.0.0.1:390${1}0"; do kill -0 "${pids[$1]}" && sleep 0.1; done
}
admin() { garage -c "$1.toml" "${@:2}" >>log; }
s3() {
    curl -sS --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        -X "$2" "127.0.0.1:390${1}0/test$3" "${@:4}"
}

for node in 0 1 2; do
    cat >$node.toml <<END
metadata_dir = "$folder/meta$node"
data_dir = "$folder/data$node"
replication_factor = 3
consistency_mode = "consistent"
rpc_bind_addr = "127.0.0.1:390${node}1"
rpc_public_addr = "127.0.0.1:390${node}1"
rpc_secret = "$secret"
s3_api = { api_bind_addr = "127.0.0.1:390${node}0", s3_region = "garage" }
END
    start $node
    ids[node]=$(garage -c $node.toml node id -q)
    [ $node = 0 ] || admin 0 node connect "${ids[node]}"
    admin 0 layout assign "${ids[node]%@*}" -z "zone$node" -c 1G
done
admin 0 layout apply --version 1
sleep 3
admin 0 key import --yes "$key" "$secret"
admin 0 bucket create test
admin 0 bucket allow test --key "$key" --read --write
