// Porcupine judges whether the histories of keys are linearizable.
//
//	porcupine [-limit 1m] FILE
//
// FILE has one call per line, in JSON; tests/system/raft/porcupine.py writes it. The search is
// that of the library, and only the model of a key is here. Each key gets a line with its
// verdict: Ok, Illegal, or Unknown if the search did not end within the limit.
//
// The exit status is 0 if all keys are Ok, 1 if not, and 2 if the file cannot be read.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// entry is the state of a key.
type entry struct {
	Exists bool
	Value  string
	Holder string // the session that has the lock
}

// call is a request and its answer.
type call struct {
	Kind     string // a name in effects, or "get"
	Key      string
	Value    string // to be written; no two writes have the same
	Expected string // cas: the value that came with the index; "" for index 0
	Session  string // acquire, release
	Invoked  int64  // nanoseconds
	Returned *int64 // nil if the outcome is unknown
	Seen     entry  // the answer to a get
	Accepted bool   // the answer to a write
}

// effects says for each write whether a key accepts it, and what the key then becomes.
var effects = map[string]func(entry, *call) (bool, entry){
	"put": func(e entry, c *call) (bool, entry) {
		return true, entry{true, c.Value, e.Holder}
	},
	"delete": func(entry, *call) (bool, entry) {
		return true, entry{}
	},
	"cas": func(e entry, c *call) (bool, entry) {
		return e.Value == c.Expected, entry{true, c.Value, e.Holder}
	},
	"acquire": func(e entry, c *call) (bool, entry) {
		return e.Holder == "" || e.Holder == c.Session, entry{true, c.Value, c.Session}
	},
	"release": func(e entry, c *call) (bool, entry) {
		return e.Holder == c.Session, entry{true, c.Value, ""}
	},
}

// step returns whether the answer to a call fits a state, and the next state.
func step(state, input, _ any) (bool, any) {
	before, c := state.(entry), input.(*call)
	if c.Kind == "get" {
		return c.Returned == nil || c.Seen == before, before
	}
	accepted, after := effects[c.Kind](before, c)
	if !accepted {
		after = before
	}
	return c.Returned == nil || c.Accepted == accepted, after
}

// operation lets a call of unknown outcome last for ever. It may then take effect at any
// later time, or after all others, which is the same as never.
func operation(c *call) porcupine.Operation {
	end := int64(math.MaxInt64)
	if c.Returned != nil {
		end = *c.Returned
	}
	return porcupine.Operation{Input: c, Call: c.Invoked, Return: end}
}

// read returns the history of each key.
func read(path string) (map[string][]porcupine.Operation, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	histories := map[string][]porcupine.Operation{}
	decoder := json.NewDecoder(file)
	decoder.DisallowUnknownFields()
	for line := 1; decoder.More(); line++ {
		c := new(call)
		if err := decoder.Decode(c); err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		if c.Kind != "get" && effects[c.Kind] == nil {
			return nil, fmt.Errorf("line %d: unknown kind %q", line, c.Kind)
		}
		histories[c.Key] = append(histories[c.Key], operation(c))
	}
	if len(histories) == 0 {
		return nil, errors.New("the history is empty")
	}
	return histories, nil
}

func main() {
	limit := flag.Duration("limit", time.Minute, "time for the search of one key")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: porcupine [-limit 1m] FILE")
		os.Exit(2)
	}
	histories, err := read(flag.Arg(0))
	if err != nil {
		fmt.Fprintln(os.Stderr, "porcupine:", err)
		os.Exit(2)
	}
	model := porcupine.Model{Init: func() any { return entry{} }, Step: step}
	status := 0
	for _, key := range slices.Sorted(maps.Keys(histories)) {
		verdict := porcupine.CheckOperationsTimeout(model, histories[key], *limit)
		fmt.Println(verdict, key)
		if verdict != porcupine.Ok {
			status = 1
		}
	}
	os.Exit(status)
}
