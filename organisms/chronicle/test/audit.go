// Audits an archive with Go's sumdb/note and sumdb/tlog, and prints its size.
//
//	go run audit.go ARCHIVE PROOF VKEY...
package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// The package note predates cosignature/v1, so that key type is supplied here.
type cosigner struct {
	name string
	key  []byte // with its type byte
}

func (c cosigner) Name() string { return c.name }

func (c cosigner) KeyHash() uint32 {
	hash := sha256.Sum256(append([]byte(c.name+"\n"), c.key...))
	return binary.BigEndian.Uint32(hash[:])
}

func (c cosigner) Verify(text, sig []byte) bool {
	message := fmt.Sprintf("cosignature/v1\ntime %d\n%s", binary.BigEndian.Uint64(sig), text)
	return c.key[0] == 4 && ed25519.Verify(c.key[1:], []byte(message), sig[8:])
}

func openCheckpoint(text []byte, vkeys []string) tlog.Tree {
	var keys []note.Verifier
	for _, vkey := range vkeys {
		parts := strings.SplitN(vkey, "+", 3)
		keys = append(keys, cosigner{parts[0], must(base64.StdEncoding.DecodeString(parts[2]))})
	}
	signed := must(note.Open(text, note.VerifierList(keys...)))
	if 2*len(signed.Sigs) <= len(keys) {
		log.Fatal("no majority")
	}
	lines := strings.Split(signed.Text, "\n")
	return tlog.Tree{N: must(strconv.ParseInt(lines[1], 10, 64)), Hash: must(tlog.ParseHash(lines[2]))}
}

type archive string

func (archive) Height() int                     { return 8 }
func (archive) SaveTiles([]tlog.Tile, [][]byte) {}

// C2SP leaves the height out of Go's paths, and calls the data tiles entries.
func (a archive) ReadTiles(tiles []tlog.Tile) (data [][]byte, err error) {
	for _, tile := range tiles {
		path := strings.NewReplacer("tile/8", "/tile", "data", "entries").Replace(tile.Path())
		data = append(data, must(os.ReadFile(string(a)+path)))
	}
	return data, nil
}

func (a archive) leaves(size int64) (hashes []tlog.Hash) {
	for first := int64(0); first < size; first += 256 {
		tile := tlog.Tile{H: 8, L: -1, N: first / 256, W: 256}
		if size-first < 256 {
			tile.W = int(size - first)
		}
		for bundle := must(a.ReadTiles([]tlog.Tile{tile}))[0]; len(bundle) > 0; {
			end := 2 + int(binary.BigEndian.Uint16(bundle))
			hashes, bundle = append(hashes, tlog.RecordHash(bundle[2:end])), bundle[end:]
		}
	}
	return hashes
}

func main() {
	files, vkeys := archive(os.Args[1]), os.Args[3:]
	tree := openCheckpoint(must(os.ReadFile(os.Args[1]+"/checkpoint")), vkeys)
	tiles, leaves := tlog.TileHashReader(tree, files), files.leaves(tree.N)
	for i, leaf := range leaves {
		check(tlog.CheckRecord(must(tlog.ProveRecord(tree.N, int64(i), tiles)), tree.N, tree.Hash, int64(i), leaf))
	}

	head, checkpoint, _ := strings.Cut(string(must(os.ReadFile(os.Args[2]))), "\n\n")
	lines, older := strings.Split(head, "\n"), openCheckpoint([]byte(checkpoint), vkeys)
	index := must(strconv.ParseInt(strings.TrimPrefix(lines[2], "index "), 10, 64))
	var path tlog.RecordProof
	for _, line := range lines[3:] {
		path = append(path, must(tlog.ParseHash(line)))
	}
	check(tlog.CheckRecord(path, older.N, older.Hash, index, leaves[index]))
	check(tlog.CheckTree(must(tlog.ProveTree(tree.N, older.N, tiles)), tree.N, tree.Hash, older.N, older.Hash))
	fmt.Println(len(leaves))
}
