package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// inspectorImage returns the image of internal/testinspector, which Resolve builds from a Dockerfile.
func inspectorImage(t *testing.T) system.Image {
	dir := t.TempDir()
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", filepath.Join(dir, "inspector"), "./internal/testinspector")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "default"), nil, 0o644), os.Symlink("/opt", filepath.Join(dir, "link"))); err != nil {
		t.Fatal(err)
	}
	image := system.Image{Ref: runPrefix + "inspector", Build: &system.Build{Context: dir, Inline: `FROM scratch
COPY . /etc/store/
COPY . /
COPY default /opt/
HEALTHCHECK --interval=10s --retries=5 CMD ["/inspector", "health"]
ENTRYPOINT ["/inspector"]`}}
	s, err := Resolve(t.Context(), system.System{Jobs: []system.Node{{Image: image}}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", "--force", s.Jobs[0].Image.ID).Run() })
	return s.Jobs[0].Image
}

// askInspector returns the answer of an inspector, or the error as text.
func askInspector(ctx context.Context, address, question string) string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/"+question, nil)
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return "no answer: " + err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// An inspectorClient answers each operation with its endpoint's ports, if its node answers.
type inspectorClient system.Endpoint

func (c inspectorClient) Do(ctx context.Context, _ histories.Op) (any, error) {
	if answer := askInspector(ctx, c.Address, "owner?/"); answer != "0:0" {
		return nil, errors.New(answer)
	}
	return c.Ports, nil
}

func (inspectorClient) Close() error { return nil }

// inspectors returns the configuration of a cluster of inspectors. Nodes that take clients listen at 7000 and 7001.
func inspectors(t *testing.T, image system.Image, s system.System) Config {
	cfg := config(t, len(s.Nodes))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Name, n.Image = cfg.Nodes[i], image; !n.Internal {
			n.Command, n.Port, n.Ports, n.Alive = []string{"7000", "7001"}, 7000, []uint16{7001}, system.Probe{Path: "/"}
		}
	}
	s, err := Resolve(t.Context(), s, nil)
	if err != nil {
		t.Fatal(err)
	}
	connect := func(_ context.Context, e system.Endpoint) (system.Client, error) { return inspectorClient(e), nil }
	cfg.Foreign = &Foreign{System: s, First: histories.Op{F: "read"}, Connect: connect}
	return cfg
}

// sees expects that the inspector at a node answers each question with a text that contains the next word.
func (d *driver) sees(node string, pairs ...string) {
	d.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got := askInspector(d.t.Context(), d.w.Address(node), pair[0]); !strings.Contains(strings.Join(strings.Fields(got), " "), pair[1]) {
			d.t.Errorf("%s at %s: got %q, want %q", pair[0], node, got, pair[1])
		}
	}
}

// ends expects that the run ends as disturbed, with an error that contains want.
func (d *driver) ends(want string) {
	d.t.Helper()
	if err := d.w.cluster.Rest(d.t.Context(), 40*time.Second); !errors.As(err, new(*Disturbed)) || !strings.Contains(err.Error(), want) {
		d.t.Errorf("the run ends with %v, want %q", err, want)
	}
}

// TestDeclaredSettings looks at the settings of a declaration from inside its nodes.
func TestDeclaredSettings(t *testing.T) {
	needsEngine(t)
	image := inspectorImage(t)
	for name, test := range map[string]func(*testing.T, system.Image){"networks": testNetworks, "engine": testEngineSettings, "files": testFiles} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, image)
		})
	}
}

// n1 and n2 share two networks, and n3 and n4 none. n4 has no port.
func testNetworks(t *testing.T, image system.Image) {
	ring := fmt.Sprintf("10.231.%d.", os.Getpid()%256)
	cfg := inspectors(t, image, system.System{
		Networks: []system.Network{{Name: "side"}, {Name: "ring", Subnet: ring + "0/24"}},
		Nodes: []system.Node{
			{Networks: []system.Attachment{{Network: "ring", Address: ring + "2"}, {Network: "side"}}, Engine: []byte(`{"CapAdd":["NET_ADMIN"]}`)},
			{Networks: []system.Attachment{{Network: "side"}, {Network: "ring", Address: ring + "3"}}, Aliases: []string{"beta.ring"}},
			{Networks: []system.Attachment{{Network: "ring"}}},
			{Internal: true},
		},
	})
	d := start(t, cfg)
	n2 := []string{ring + "3:7001", d.w.cluster.ByName["n2"].IP + ":7001"}
	d.sees("n1", "dial?"+n2[0], "connected", "dial?"+n2[1], "connected", "flush", "done") // no fault is in force
	d.sees("n3", "dial?beta.ring:7000", "connected to "+ring+"3:7000", "dial?n1:7000", "connected to "+ring+"2:7000")

	if ip := d.w.cluster.ByName["n3"].IP; ip != ring+"128" {
		t.Errorf("n3 has the address %s, want the first of the half without static addresses", ip)
	}

	other := cfg
	other.RunID += "-other"
	if _, err := New(t.Context(), other); err == nil || !strings.Contains(err.Error(), ring+"0/24. It belongs to the run "+cfg.RunID) {
		t.Errorf("a second run with the subnet: %v", err)
	}
	leftovers(t, other.RunID)

	var ports map[string]string
	if err := json.Unmarshal(d.do("n1", "read", nil).Value, &ports); err != nil || ports["beta.ring:7001"] != ports[n2[0]] || ports["n2:7000"] != d.w.Address("n2") {
		t.Errorf("a client gets the ports %v: %v", ports, err)
	}
	reached := func() bool {
		return cluster.CallForWord(t.Context(), ports["n2:7001"], "") == nil && askInspector(t.Context(), ports["n2:7001"], "owner?/") == "0:0"
	}
	f := nemesis.Fault{ID: "client", Kind: nemesis.Client, Targets: []string{"n2", "n4"}}
	if d.inject(f); reached() {
		t.Error("a client reaches a further port during its fault")
	}
	d.sees("n1", "dial?"+n2[0], "connected", "dial?"+n2[1], "connected")
	if d.cure(f); !reached() {
		t.Error("a client does not reach a further port")
	}
	for _, kind := range []nemesis.Kind{nemesis.Kill, nemesis.Pause} {
		f := nemesis.Fault{ID: string(kind), Kind: kind, Targets: []string{"n4"}}
		d.inject(f)
		d.cure(f)
	}

	for _, f := range aimed {
		if !linked(f.Kind) {
			continue
		}
		link := func(from, to string) nemesis.Fault {
			f := f
			if f.ID += "-" + to; f.Kind == nemesis.Partition {
				f.Params.Drop = map[string][]string{to: {from}}
			} else {
				f.Params.From, f.Params.To = from, to
			}
			return f
		}
		both := link("n2", "n1")
		if e := d.inject(both); len(e.Checks) == 0 || strings.Count(e.Checks[0].Got, " at ") != 2 {
			t.Errorf("%s is not observed at two addresses: %+v", both.ID, e)
		}
		if f.Kind == nemesis.Partition {
			d.sees("n1", "dial?"+n2[0], "timeout", "dial?"+n2[1], "timeout")
		}
		d.cure(both)
		none := link("n3", "n4")
		if e, _ := d.nemesis(nemesis.InjectOp(none)); e.Verified {
			t.Errorf("%s is verified between nodes without a link: %+v", none.ID, e)
		}
		d.cure(none)
	}
	f = nemesis.Fault{ID: "halves", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Groups([]string{"n1", "n3"}, []string{"n2", "n4"})}}
	d.inject(f)

	d.sees("n1", "flush", "done")
	if err := d.w.Heal(t.Context()); err == nil {
		t.Error("a fault is cured although the node has removed it")
	}
	d.ends("n1 has changed or removed")
}

func testEngineSettings(t *testing.T, image system.Image) {
	cfg := inspectors(t, image, system.System{Nodes: []system.Node{{
		Healthcheck: true, Data: []string{"/data"}, Scratch: []string{"/scratch"},
		Engine: []byte(`{"Ulimits":[{"Name":"nofile","Soft":777,"Hard":888}],"CapDrop":["ALL"],"CapAdd":["IPC_LOCK"],"SecurityOpt":["no-new-privileges:true"],
			"Sysctls":{"net.core.somaxconn":"1234","kernel.msgmax":"4321"},"ShmSize":3145728,"Memory":67108864,"MemorySwap":67108864,"NanoCpus":64500000000,"PidsLimit":99,
			"ExtraHosts":["far:192.0.2.1"],"DnsSearch":["store.test"],"GroupAdd":["4242"],"Tmpfs":{"/scratch":"size=5m"}}`),
	}}})
	if boot := cfg.Foreign.System.Nodes[0].BootTime(); boot != 50*time.Second {
		t.Errorf("the boot time is %v, want that of the image's health check", boot)
	}
	d := start(t, cfg)
	d.sees("n1",
		"read?/data/checked", "yes",
		"read?/proc/self/limits", "open files 887 888", // Go raises the soft limit
		"read?/proc/self/status", "CapEff: 0000000000004000",
		"read?/proc/self/status", "NoNewPrivs: 1",
		"read?/proc/self/status", "4242",
		"read?/proc/sys/net/core/somaxconn", "1234",
		"read?/proc/sys/kernel/msgmax", "4321",
		"read?/proc/mounts", "size=3072k",
		"read?/proc/mounts", "size=5120k",
		"read?/etc/hosts", "192.0.2.1 far",
		"read?/etc/resolv.conf", "search store.test")
	if strings.Contains(askInspector(t.Context(), d.w.Address("n1"), "list?/sys/fs/cgroup"), "cpu.max") {
		d.sees("n1", "read?/sys/fs/cgroup/pids.max", "99", "read?/sys/fs/cgroup/cpu.max", "6450000")
	} else {
		d.sees("n1", "read?/sys/fs/cgroup/pids/pids.max", "99", "read?/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "6450000")
	}
	d.sees("n1", "hog", "no answer")
	d.ends("exceeded its memory limit of 64 MiB")
}

// n1 has a read-only root. The copied directory of n3 is a data directory too.
func testFiles(t *testing.T, image system.Image) {
	n := system.Node{User: "1000", Data: []string{"/etc/store/data"}, Scratch: []string{"/etc/scratch"}, Files: []system.File{
		{Path: "/etc/store/", UID: 1000, GID: 1001, Hides: true},
		{Path: "/etc/store/mine", UID: 1000, GID: 1002, Content: "given"},
		{Path: "/link/", Hides: true},
		{Path: "/link/mine"},
		{Path: "/run/secrets/key", UID: 1000, Mode: 0o400, Content: "secret"},
	}}
	s := system.System{Nodes: []system.Node{n, n, n}}
	s.Nodes[0].Engine, s.Nodes[2].Data = []byte(`{"ReadonlyRootfs":true}`), []string{"/etc/store", "/etc/store/data"}
	cfg := inspectors(t, image, s)
	cfg.Foreign.Writeback = system.WritebackNone
	d := start(t, cfg)
	d.sees("n1", "write?/new", "read-only file system")
	for _, node := range cfg.Nodes {
		d.sees(node,
			"list?/etc/store", "[/etc/store/data /etc/store/mine]",
			"list?/link", "[/link/mine]",
			"owner?/etc/store", "1000:1001",
			"owner?/etc/store/mine", "1000:1002",
			"read?/run/secrets/key", "secret",
			"write?/etc/scratch/new", "done")
	}
	d.sees("n2", "write?/etc/store/mine", "done")
	f := nemesis.Fault{ID: "power", Kind: nemesis.Power, Targets: cfg.Nodes}
	if e := d.inject(f); !slices.Equal(e.Elsewhere["n2"], []string{"/etc/store/mine"}) {
		t.Errorf("the write to a copied directory is not reported: %s", histories.Encode(e))
	}
	d.cure(f)
	d.sees("n2", "read?/etc/store/mine", "written")
	for _, node := range cfg.Nodes {
		d.sees(node, "list?/etc/scratch", "[]", "write?/etc/scratch/new", "done")
	}

	// An erased node gets new copies.
	d.sees("n2", "write?/etc/store/state", "done")
	n2 := d.w.cluster.Foreigners()[1]
	err := n2.WithContainer(t.Context(), func() error {
		return d.w.membership.replace(t.Context(), n2, string(nemesis.Kill), func(n system.Node) system.Node { return n })
	})
	err = errors.Join(err, d.w.settle(t.Context(), n2.Member))
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "n2 answers", func() bool { return n2.Alive(t.Context(), time.Second) == nil })
	d.sees("n2", "list?/etc/store", "[/etc/store/data /etc/store/mine]", "read?/etc/store/mine", "given")
}
