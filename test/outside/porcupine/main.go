// Has Porcupine check that a history of test/live/history_clients.c is linearizable.
//
//	porcupine [-timeout DURATION] FILE
//
// It prints the verdict (Ok, Illegal, or Unknown after the timeout), and how many operations of each
// kind were answered. The exit status is 0 only for Ok.
package main

import (
	"flag"
	"fmt"
	"log"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// The return time of an operation without an answer. It may take effect at any later time.
const never = math.MaxInt64

var (
	kinds = []string{"get", "put", "query", "transaction"}
	event = regexp.MustCompile(`^\{:process (\d+), :type :(invoke|begun|ok|fail|info), :f :(` + strings.Join(kinds, "|") +
		`), :key ("\d+"|\["\d+"(?: "\d+")+\]), :value (nil|"\d*"|\["\d*"(?: "\d*")+\])\}$`)
	quoted = regexp.MustCompile(`"\d*"`)
)

// A write has its values from the start, and a read once it is answered. A key may occur twice.
type operation struct {
	kind         string
	keys, values []string
}

// An empty register has no entry.
type registers map[string]string

// Each operation writes or reads all its keys at one instant.
var model = porcupine.Model{
	Partition: byConnectedKeys,
	Init:      func() any { return registers{} },
	Equal:     func(a, b any) bool { return maps.Equal(a.(registers), b.(registers)) },
	Step: func(state, input, _ any) (bool, any) {
		now, op := state.(registers), input.(*operation)
		if op.kind == "put" {
			now = maps.Clone(now)
		}
		for i, value := range op.values {
			if op.kind == "put" {
				now[op.keys[i]] = value
			} else if now[op.keys[i]] != value {
				return false, now
			}
		}
		return true, now
	},
}

// Linearizability is local, so sets of keys that no operation connects can be checked separately.
func byConnectedKeys(history []porcupine.Operation) [][]porcupine.Operation {
	parent := map[string]string{}
	root := func(key string) string {
		for parent[key] != "" {
			key = parent[key]
		}
		return key
	}
	for _, op := range history {
		keys := op.Input.(*operation).keys
		for _, key := range keys {
			if a, b := root(keys[0]), root(key); a != b {
				parent[b] = a
			}
		}
	}
	parts := map[string][]porcupine.Operation{}
	for _, op := range history {
		key := root(op.Input.(*operation).keys[0])
		parts[key] = append(parts[key], op)
	}
	return slices.Collect(maps.Values(parts))
}

func unquote(list string) (items []string) {
	for _, item := range quoted.FindAllString(list, -1) {
		items = append(items, strings.Trim(item, `"`))
	}
	return items
}

// One thread writes all lines, so their numbers serve as times. Only :ok closes an operation.
// A transaction's moment is fixed once it has :begun, so that is its return time, however late it reads.
func parse(text string) (history []porcupine.Operation, err error) {
	pending, begun := map[string]int{}, map[int]int{}
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		m := event.FindStringSubmatch(line)
		if m == nil {
			return nil, fmt.Errorf("line %d is not an event", i+1)
		}
		process, step, said := m[1], m[2], &operation{m[3], unquote(m[4]), unquote(m[5])}
		hasValues := step == "ok" || said.kind == "put"
		if hasValues && len(said.values) != len(said.keys) || !hasValues && said.values != nil {
			return nil, fmt.Errorf("line %d has the wrong number of values", i+1)
		}
		index, isPending := pending[process]
		if isPending == (step == "invoke") {
			return nil, fmt.Errorf("line %d: a process must alternate calls and results", i+1)
		}
		if step == "invoke" {
			pending[process] = len(history)
			history = append(history, porcupine.Operation{Input: said, Call: int64(i), Return: never})
			continue
		}
		op := history[index].Input.(*operation)
		if op.kind != said.kind || !slices.Equal(op.keys, said.keys) {
			return nil, fmt.Errorf("line %d is not of the operation that its process has called", i+1)
		}
		if step == "begun" {
			begun[index] = i
			continue
		}
		delete(pending, process)
		if step == "ok" {
			op.values, history[index].Return = said.values, int64(i)
			if at, hasBegun := begun[index]; hasBegun {
				history[index].Return = int64(at)
			}
		}
	}
	return history, nil
}

// Each open operation doubles the search. One whose values nobody has read can always be ordered
// last, so it is tried only there. A later call only removes orders, so this hides no violation.
func postponeUnobserved(history []porcupine.Operation) {
	observed := map[string]bool{}
	for _, entry := range history {
		if op := entry.Input.(*operation); op.kind != "put" {
			for _, value := range op.values {
				observed[value] = true
			}
		}
	}
	for i, entry := range history {
		values := entry.Input.(*operation).values
		if entry.Return == never && !slices.ContainsFunc(values, func(v string) bool { return observed[v] }) {
			history[i].Call = never - 1
		}
	}
}

func summary(history []porcupine.Operation) string {
	all, answered := map[string]int{}, map[string]int{}
	for _, op := range history {
		kind := op.Input.(*operation).kind
		all[kind]++
		if op.Return != never {
			answered[kind]++
		}
	}
	var parts []string
	for _, kind := range kinds {
		parts = append(parts, fmt.Sprintf("%s %d of %d", kind, answered[kind], all[kind]))
	}
	return strings.Join(parts, ", ")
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
	history, err := parse(string(text))
	if err != nil {
		log.Fatalf("%s: %v", flag.Arg(0), err)
	}
	postponeUnobserved(history)
	verdict := porcupine.CheckOperationsTimeout(model, history, *timeout)
	fmt.Printf("%s: answered %s\n", verdict, summary(history))
	if verdict != porcupine.Ok {
		os.Exit(1)
	}
}
