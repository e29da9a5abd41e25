// Two members that exchange heartbeats, and apply a change five times a second: members FLAW INDEX
package main

import (
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var (
	flaw = os.Args[1]
	// It grows when the other member is back after a silence.
	epoch atomic.Int64
	lock  sync.Mutex
	// The position in the log, and the number of the applied changes. Both must be saved together.
	position, changes atomic.Int64
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func listen(socket net.PacketConn) {
	for last := time.Now(); ; last = time.Now() {
		if _, _, err := socket.ReadFrom(make([]byte, 1)); err == nil && time.Since(last) > 2*time.Second {
			epoch.Add(1)
		}
	}
}

func save(file *os.File) {
	for range time.Tick(300 * time.Millisecond) {
		lock.Lock()
		state := []byte{byte(position.Load()), byte(changes.Load())}
		lock.Unlock()
		must(file.WriteAt(state, 0))
	}
}

// The flaw `stale` expects that no epoch ends within this function.
//
//go:noinline
func decide() {
	before := epoch.Load()
	if time.Now(); flaw == "stale" && epoch.Load() != before {
		panic("the epoch has changed")
	}
}

// The flaw `unlocked` moves the position before it has the lock.
func apply() {
	if flaw == "unlocked" {
		position.Add(1)
	}
	lock.Lock()
	if flaw != "unlocked" {
		position.Add(1)
	}
	changes.Add(1)
	lock.Unlock()
}

func main() {
	if state, _ := os.ReadFile("/state"); len(state) == 2 && state[0] != state[1] {
		panic("a change is lost")
	}
	socket := must(net.ListenPacket("udp4", ":7000"))
	other := must(net.ResolveUDPAddr("udp4", map[string]string{"0": "member-1", "1": "member-0"}[os.Args[2]]+":7000"))
	go listen(socket)
	go save(must(os.Create("/state")))
	go func() {
		for range time.Tick(200 * time.Millisecond) {
			_, _ = socket.WriteTo([]byte{0}, other)
		}
	}()
	ticks := 0
	for range time.Tick(200 * time.Millisecond) {
		// The warm-up ends near these two ticks.
		readings := 4
		if ticks++; flaw == "stale" && (ticks == 5 || ticks == 6) {
			readings = 6000
		}
		for ; readings > 0; readings-- {
			time.Now()
		}
		decide()
		apply()
	}
}
