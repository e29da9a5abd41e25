// A key-value store on HashiCorp's Raft, with its client and its admin commands.
//
//	kv serve NAME MEMBERS TRAILING_LOGS SNAPSHOT_THRESHOLD
//	kv client MEMBERS INDEX
//	kv ask MEMBERS dump|snapshot|transfer [TARGETS]
package main

import (
	"bufio"
	entropy "crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb"
)

// The code of an error after which the request has had no effect.
const refused = 11

type message struct {
	Type      string `json:"type"`
	Key       int    `json:"key"`
	Value     *int   `json:"value"`
	Code      int    `json:"code"`
	Text      string `json:"text,omitempty"`
	ID        int    `json:"msg_id,omitempty"`
	InReplyTo int    `json:"in_reply_to"`
}

// The digest covers all commands, so members with different histories never become equal.
type machine struct {
	lock   sync.Mutex
	Values map[int]*int
	Digest string
}

type snapshot []byte

func (m *machine) Apply(entry *raft.Log) any {
	m.lock.Lock()
	defer m.lock.Unlock()
	var request message
	check(json.Unmarshal(entry.Data, &request))
	if request.Type == "write" {
		m.Values[request.Key] = request.Value
	}
	m.Digest = fmt.Sprintf("%x", sha256.Sum256(append([]byte(m.Digest), entry.Data...)))
	return m.Values[request.Key]
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.lock.Lock()
	defer m.lock.Unlock()
	data, err := json.Marshal(m)
	return snapshot(data), err
}

func (m *machine) Restore(source io.ReadCloser) error {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.Values = map[int]*int{}
	return json.NewDecoder(source).Decode(m)
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func address(member string) raft.ServerAddress {
	return raft.ServerAddress(must(net.ResolveTCPAddr("tcp", member+":7000")).String())
}

func serve(name string, members []string, trailing, threshold int) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel, config.SnapshotInterval = raft.ServerID(name), "INFO", 2*time.Second
	config.TrailingLogs, config.SnapshotThreshold = uint64(trailing), uint64(threshold)
	transport := must(raft.NewTCPTransport(string(address(name)), nil, 3, 2*time.Second, os.Stderr))
	logs, snapshots := must(boltdb.NewBoltStore("/data/raft.db")), must(raft.NewFileSnapshotStore("/data", 2, os.Stderr))
	state := &machine{Values: map[int]*int{}}
	if !must(raft.HasExistingState(logs, logs, snapshots)) {
		var cluster raft.Configuration
		for _, member := range members {
			cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(member), Address: address(member)})
		}
		check(raft.BootstrapCluster(config, logs, logs, snapshots, transport, cluster))
	}
	node := must(raft.NewRaft(config, state, logs, logs, snapshots, transport))
	for listener := must(net.Listen("tcp", ":8000")); ; {
		go func(connection net.Conn) {
			defer connection.Close()
			for requests := json.NewDecoder(connection); ; {
				var request message
				if requests.Decode(&request) != nil || json.NewEncoder(connection).Encode(answer(node, state, request)) != nil {
					return
				}
			}
		}(must(listener.Accept()))
	}
}

func transfer(node *raft.Raft, target string) raft.Future {
	if target == "" {
		return node.LeadershipTransfer()
	}
	return node.LeadershipTransferToServer(raft.ServerID(target), address(target))
}

func answer(node *raft.Raft, state *machine, request message) message {
	response := message{Type: request.Type + "_ok"}
	var err error
	switch request.Type {
	case "transfer":
		err = transfer(node, request.Text).Error()
	case "snapshot":
		err = node.Snapshot().Error()
	case "dump":
		state.lock.Lock()
		response.Text = state.Digest
		state.lock.Unlock()
	default:
		future := node.Apply(must(json.Marshal(request)), time.Second)
		if err = future.Error(); err == nil {
			response.Value = future.Response().(*int)
		}
	}
	if err == raft.ErrNotLeader {
		return message{Type: "error", Code: refused, Text: err.Error()}
	} else if err != nil {
		return message{Type: "error", Text: err.Error()}
	}
	return response
}

// A member with its idle connections.
type member struct {
	name string
	idle chan net.Conn
}

func membersOf(names string) (all []member) {
	for _, name := range strings.Split(names, ",") {
		all = append(all, member{name, make(chan net.Conn, 64)})
	}
	return all
}

func (m member) ask(request message) (response message) {
	var connection net.Conn
	var err error
	select {
	case connection = <-m.idle:
	default:
		if connection, err = net.DialTimeout("tcp", m.name+":8000", 500*time.Millisecond); err != nil {
			return message{Type: "error", Code: refused, Text: err.Error()}
		}
	}
	check(connection.SetDeadline(time.Now().Add(1500 * time.Millisecond)))
	if err = json.NewEncoder(connection).Encode(request); err == nil {
		err = json.NewDecoder(connection).Decode(&response)
	}
	if err != nil {
		// The other connections are probably broken, too.
		for {
			connection.Close()
			select {
			case connection = <-m.idle:
			default:
				return message{Type: "error", Text: err.Error()}
			}
		}
	}
	m.idle <- connection
	return response
}

// A client moves to the next member after an error, and repeats a request only if it has had no effect.
func client(members []member, first int) {
	var preferred atomic.Int32
	preferred.Store(int32(first))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var request message
		check(json.Unmarshal(lines.Bytes(), &request))
		go func() {
			var response message
			index := preferred.Load()
			for range members {
				if response = members[index].ask(request); response.Type == "error" {
					index = (index + 1) % int32(len(members))
				}
				if response.Code != refused {
					break
				}
			}
			preferred.Store(index)
			response.InReplyTo = request.ID
			check(json.NewEncoder(os.Stdout).Encode(response))
		}()
	}
}

// Sends a request to each member. A transfer goes to a random one of the targets, or else to the library's choice.
func administer(members []member, action string, targets []string) {
	request, status := message{Type: action}, 1
	for _, list := range targets {
		names := strings.Split(list, ",")
		request.Text = names[rand.Intn(len(names))]
	}
	answers := make(chan message)
	for _, it := range members {
		go func(it member) { answers <- it.ask(request) }(it)
	}
	for range members {
		response := <-answers
		if fmt.Println(response.Text); response.Type != "error" {
			status = 0
		}
	}
	os.Exit(status)
}

func main() {
	// Before Go 1.20, all members would draw the same election timeouts.
	var seed int64
	check(binary.Read(entropy.Reader, binary.LittleEndian, &seed))
	rand.Seed(seed)
	switch arguments := os.Args[2:]; os.Args[1] {
	case "serve":
		serve(arguments[0], strings.Split(arguments[1], ","), must(strconv.Atoi(arguments[2])), must(strconv.Atoi(arguments[3])))
	case "client":
		client(membersOf(arguments[0]), must(strconv.Atoi(arguments[1])))
	case "ask":
		administer(membersOf(arguments[0]), arguments[1], arguments[2:])
	}
}
