// Node handles each line of its input in a goroutine, in the way that its argument names.
package main

import (
	"bufio"
	crand "crypto/rand"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"time"
)

var (
	mu sync.Mutex
	n  int
)

var modes = map[string]func(line string){
	"echo": func(line string) {
		log.Print("received ", line)
		mu.Lock()
		defer mu.Unlock()
		log.Print("sent ", line)
		fmt.Println(line)
	},
	"race": func(string) {
		v := n
		log.Print("read ", v)
		n = v + 1
		fmt.Println(v + 1)
	},
	"chance": func(line string) {
		time.Sleep(rand.N(5 * time.Millisecond))
		runtime.GC()
		fmt.Println(line, time.Now().UnixNano(), rand.Int(), crand.Text(), runtime.NumCPU(), new(int))
	},
	"count": func(string) {
		for i := range 1000 {
			fmt.Println(i)
		}
	},
	"panic": func(string) { panic("planted") },
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		go modes[os.Args[1]](lines.Text())
	}
}
