// Has Porcupine check that a history of test/live/history_clients.c is linearizable.
//
//	porcupine [-timeout DURATION] FILE
//
// It prints the verdict (Ok, Illegal, or Unknown after the timeout) and the numbers of answered
// and unanswered operations. The exit status is 0 only for Ok.
package main

import (
	"flag"
	"fmt"
	"log"
	"math"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// The return time of an operation without an answer. It may take effect at any later time.
const never = math.MaxInt64

var event = regexp.MustCompile(
	`^\{:process (\d+), :type :(invoke|ok|fail|info), :f :(get|put), :key "(\d+)", :value (nil|"[^"]*")\}$`)

type request struct {
	isPut      bool
	key, value string
}

// Each key is a register, which is empty at first.
var model = porcupine.Model{
	Partition: byKey,
	Init:      func() any { return `""` },
	Step: func(state, input, output any) (bool, any) {
		if r := input.(request); r.isPut {
			return true, r.value
		}
		return output == nil || output == state, state
	},
}

func byKey(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	keys := map[string][]porcupine.Operation{}
	for _, op := range history {
		key := op.Input.(request).key
		keys[key] = append(keys[key], op)
	}
	for _, part := range keys {
		parts = append(parts, part)
	}
	return parts
}

// One thread writes all lines, so their numbers serve as times. Only :ok closes an operation.
func parse(text string) (history []porcupine.Operation, answered int, err error) {
	pending := map[string]int{}
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		m := event.FindStringSubmatch(line)
		if m == nil {
			return nil, 0, fmt.Errorf("line %d is not an event", i+1)
		}
		process, kind, r := m[1], m[2], request{m[3] == "put", m[4], m[5]}
		index, isPending := pending[process]
		if isPending == (kind == "invoke") {
			return nil, 0, fmt.Errorf("line %d: a process must alternate calls and results", i+1)
		}
		if kind == "invoke" {
			pending[process] = len(history)
			history = append(history, porcupine.Operation{Input: r, Call: int64(i), Return: never})
			continue
		}
		delete(pending, process)
		if kind == "ok" {
			history[index].Output, history[index].Return = r.value, int64(i)
			answered++
		}
	}
	return history, answered, nil
}

// Each open operation doubles the search. One whose value nobody has read can always be ordered
// last, so it is tried only there. A later call only removes orders, so this hides no violation.
func postponeUnobserved(history []porcupine.Operation) {
	observed := map[request]bool{}
	for _, op := range history {
		if r := op.Input.(request); !r.isPut && op.Output != nil {
			observed[request{true, r.key, op.Output.(string)}] = true
		}
	}
	for i, op := range history {
		if op.Return == never && !observed[op.Input.(request)] {
			history[i].Call = never - 1
		}
	}
}

func main() {
	log.SetFlags(0)
	timeout := flag.Duration("timeout", time.Minute, "stop the search after this long")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("usage: porcupine [-timeout DURATION] FILE")
	}
	text, err := os.ReadFile(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	history, answered, err := parse(string(text))
	if err != nil {
		log.Fatalf("%s: %v", flag.Arg(0), err)
	}
	postponeUnobserved(history)
	verdict := porcupine.CheckOperationsTimeout(model, history, *timeout)
	fmt.Printf("%s: %d answered, %d unanswered\n", verdict, answered, len(history)-answered)
	if verdict != porcupine.Ok {
		os.Exit(1)
	}
}
