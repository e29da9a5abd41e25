# Runs three nodes of Garage in the current directory, on the ports 39000 to 39021 of loopback.
needs garage curl
pids=() key=GK$(printf %024d 0) secret=$(printf %064d 0)
export RUST_LOG=error

start() {
    garage -c "$1.toml" server 2>>log &
    pids[$1]=$!
    within 20 curl --noproxy '*' "127.0.0.1:390${1}0"
}
admin() { garage -c "$1.toml" "${@:2}" >>log; }
s3() {
    curl -sS --noproxy '*' --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        -X "$2" "127.0.0.1:390${1}0/test$3" "${@:4}"
}

# Starts the nodes, and creates the bucket `test`.
start_cluster() {
    for node in 0 1 2; do
        cat >$node.toml <<END
metadata_dir = "$PWD/meta$node"
data_dir = "$PWD/data$node"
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
}
