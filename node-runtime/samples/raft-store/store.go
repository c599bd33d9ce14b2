package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Store is the state machine. Only Raft's loop touches its values.
type Store struct {
	node    raft.Node
	values  map[string][]byte
	applied uint64
	waiting sync.Map
}

type command struct {
	ID, Key string
	IsPut   bool
	Value   []byte
}

func NewStore(node raft.Node) *Store { return &Store{node: node} }

// ServeHTTP answers PUT and GET. A GET goes through the log too, because a replaced process of a member may still answer heartbeats.
func (s *Store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64<<10))
	if err != nil {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	}
	asked := command{ID: rand.Text(), Key: r.PathValue("key"), IsPut: r.Method == http.MethodPut, Value: value}
	answer := make(chan []byte, 1)
	s.waiting.Store(asked.ID, answer)
	defer s.waiting.Delete(asked.ID)
	ctx, cancel := context.WithTimeout(r.Context(), 2*time.Second)
	defer cancel()
	data, _ := json.Marshal(asked)
	if s.node.Propose(ctx, data) != nil {
		cancel()
	}
	select {
	case value := <-answer:
		if value == nil {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write(value)
	case <-ctx.Done():
		http.Error(w, "the outcome is unknown", http.StatusServiceUnavailable)
	}
}

func (s *Store) Apply(entry *pb.Entry) {
	s.applied = entry.GetIndex()
	var asked command
	// A new leader's first entry is empty.
	if json.Unmarshal(entry.GetData(), &asked) != nil {
		return
	}
	if asked.IsPut {
		s.values[asked.Key] = asked.Value
	}
	if answer, ok := s.waiting.LoadAndDelete(asked.ID); ok {
		answer.(chan []byte) <- s.values[asked.Key]
	}
}

func (s *Store) Snapshot() []byte {
	data, _ := json.Marshal(s.values)
	return data
}

func (s *Store) Restore(snapshot *pb.Snapshot) {
	s.values, s.applied = nil, snapshot.GetMetadata().GetIndex()
	must(json.Unmarshal(snapshot.GetData(), &s.values))
}
