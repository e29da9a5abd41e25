package main

import (
	"fmt"
	"sync/atomic"
	"time"
)

func main() {
	var stop int32
	rounds := 0
	go func() { atomic.StoreInt32(&stop, 1) }()
	for atomic.LoadInt32(&stop) == 0 {
		rounds++
	}
	done := make(chan bool)
	time.AfterFunc(30*time.Millisecond, func() { close(done) })
	for {
		select {
		case <-done:
			fmt.Println(rounds, "rounds")
			return
		default:
			rounds++
		}
	}
}
