package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// WAL keeps Raft's state in the log of the member's Baton cluster. It is all that this store knows of Baton.
type WAL struct {
	client *http.Client
	writer string
}

// The first byte of a record names what follows.
const snapshotRecord, entryRecord, stateRecord = 'S', 'E', 'H'

// OpenWAL reads the log into storage. That fences every earlier process of this member.
func OpenWAL(socket string, storage *raft.MemoryStorage) (*WAL, error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	w := &WAL{client: &http.Client{Transport: &http.Transport{DialContext: dial}, Timeout: time.Minute}}
	body, err := w.post("read", nil)
	for err == nil && len(body) > 0 {
		end := 4 + binary.BigEndian.Uint32(body)
		err = replay(storage, body[4], body[5:end])
		body = body[end:]
	}
	return w, err
}

func replay(storage *raft.MemoryStorage, kind byte, data []byte) error {
	switch kind {
	case snapshotRecord:
		return apply(data, new(pb.Snapshot), storage.ApplySnapshot)
	case entryRecord:
		return apply(data, new(pb.Entry), func(entry *pb.Entry) error { return storage.Append([]*pb.Entry{entry}) })
	default:
		return apply(data, new(pb.HardState), storage.SetHardState)
	}
}

func apply[M proto.Message](data []byte, message M, store func(M) error) error {
	if err := proto.Unmarshal(data, message); err != nil {
		return err
	}
	return store(message)
}

// Save returns when the state is on the disks of master and standby. With a snapshot, it replaces the whole log.
func (w *WAL) Save(snapshot *pb.Snapshot, entries []*pb.Entry, state *pb.HardState) (err error) {
	var body []byte
	add := func(kind byte, message proto.Message) {
		if err == nil {
			body = append(binary.BigEndian.AppendUint32(body, uint32(1+proto.Size(message))), kind)
			body, err = proto.MarshalOptions{}.MarshalAppend(body, message)
		}
	}
	call := "append"
	if snapshot != nil {
		call = "checkpoint"
		add(snapshotRecord, snapshot)
	}
	for _, entry := range entries {
		add(entryRecord, entry)
	}
	if !raft.IsEmptyHardState(state) {
		add(stateRecord, state)
	}
	if err == nil {
		_, err = w.post(call, body)
	}
	return err
}

func (w *WAL) post(call string, body []byte) ([]byte, error) {
	request, _ := http.NewRequest("POST", "http://baton/v1/"+call, bytes.NewReader(body))
	request.Header.Set("Baton-Writer", w.writer)
	response, err := w.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return nil, fmt.Errorf("%s: %s", call, answer)
	}
	if call == "read" {
		w.writer = response.Header.Get("Baton-Writer")
	}
	return answer, err
}
