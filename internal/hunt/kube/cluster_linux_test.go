package kube_test

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

var kubernetesProgram = flag.String("kubernetes", "", "path of a build of testdata/kubernetes; by default it is built")

// Addresses in the cluster's own network.
const (
	controlAddress = "10.77.0.1"
	registryHost   = controlAddress + ":5000"
	nodeCount      = 3
)

// A cluster is a real Kubernetes with a registry. Its control plane and each of its nodes have their own
// namespaces for the network, for mounts and for processes. So they change nothing of the machine but cgroups.
type cluster struct {
	dir      string
	prefix   string // of the names of its network namespaces
	packages string // root of the unpacked Debian packages
	nodes    map[string]*exec.Cmd
}

// must runs a command, and returns its output.
func must(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v: %s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// eventually calls done until it returns true.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for began := time.Now(); !done(); time.Sleep(time.Second) {
		if time.Since(began) > 15*time.Minute {
			t.Fatal("waited in vain for " + what)
		}
	}
}

func (c *cluster) write(t *testing.T, name, content string) {
	path := filepath.Join(c.dir, name)
	if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(content), 0o777)); err != nil {
		t.Fatal(err)
	}
}

// inside returns a command in the network of the control plane, whose kubectl acts as the user.
func (c *cluster) inside(user string, args ...string) *exec.Cmd {
	cmd := exec.Command("nsenter", append([]string{"--net=/run/netns/" + c.prefix + "control"}, args...)...)
	cmd.Env = append(os.Environ(), "PATH="+c.dir+"/bin:"+os.Getenv("PATH"), "KUBECONFIG="+c.dir+"/"+user+".json", "KUBECACHEDIR="+c.dir+"/cache")
	return cmd
}

// kubectl runs kubectl as the administrator.
func (c *cluster) kubectl(t *testing.T, line string) string {
	t.Helper()
	return must(t, c.inside("admin", append([]string{"kubectl"}, strings.Fields(line)...)...))
}

// users has the role of each user, in a namespace of the user's name, and that namespace's Pod Security Standard.
var users = map[string]struct{ role, standard string }{
	"plain": {"edit", "restricted"}, "trusted": {"edit", "privileged"}, "rationed": {"edit", "restricted"}, "guest": {"view", "restricted"},
}

// startCluster returns a cluster whose nodes are ready. Its registry has the images pause:1 and docker:1.
func startCluster(t *testing.T) *cluster {
	dir, err := os.MkdirTemp("", "kube") // a short path, for the sockets in it
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{dir: dir, prefix: fmt.Sprintf("torture-%d-", os.Getpid()), nodes: map[string]*exec.Cmd{}}
	before := podGroups()
	t.Cleanup(func() {
		for _, group := range slices.Backward(podGroups()) {
			if !slices.Contains(before, group) {
				_ = os.Remove(group)
			}
		}
		if t.Failed() {
			t.Logf("the logs of the cluster stay in %s", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	c.install(t)
	c.startControlPlane(t)
	c.pushImages(t)
	for i := 1; i <= nodeCount; i++ {
		c.startNode(t, i)
	}
	for name, u := range users {
		c.kubectl(t, "create namespace "+name)
		c.kubectl(t, "label namespace "+name+" pod-security.kubernetes.io/enforce="+u.standard)
		c.kubectl(t, fmt.Sprintf("create rolebinding user --namespace %s --user %[1]s --clusterrole %s", name, u.role))
	}
	c.awaitNodes(t)
	return c
}

func (c *cluster) awaitNodes(t *testing.T) {
	eventually(t, "the nodes", func() bool {
		return strings.Count(c.kubectl(t, "get nodes"), " Ready ") == nodeCount && c.kubectl(t, "get nodes --output jsonpath={.items[*].spec.taints}") == ""
	})
}

// install builds Kubernetes, and unpacks Debian's packages. Their installation would start services.
func (c *cluster) install(t *testing.T) {
	c.packages = filepath.Join(c.dir, "packages")
	c.write(t, "unpack", "apt-get download -qq etcd-server containernetworking-plugins docker-registry redis-tools libjemalloc2 liblzf1 libatomic1 && for p in *.deb; do dpkg-deb -x $p packages; done")
	unpack := exec.Command("sh", "-e", "unpack")
	unpack.Dir = c.dir
	must(t, unpack)
	program := *kubernetesProgram
	if program == "" {
		program = filepath.Join(c.dir, "kubernetes")
		const version = " -X k8s.io/component-base/version.git"
		// Without optimization, the build is much shorter.
		must(t, exec.Command("go", "-C", "testdata/kubernetes", "build", "-gcflags=all=-N -l", "-o", program,
			"-ldflags=-s -w"+version+"Version=v1.34.4"+version+"Major=1"+version+"Minor=34", "."))
	}
	c.write(t, "bin/.keep", "")
	for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"} {
		if err := os.Symlink(program, filepath.Join(c.dir, "bin", name)); err != nil {
			t.Fatal(err)
		}
	}
}

// addNetwork creates the network namespace of a machine, and runs commands of ip in it.
func (c *cluster) addNetwork(t *testing.T, machine string, commands ...string) {
	must(t, exec.Command("ip", "netns", "add", c.prefix+machine))
	t.Cleanup(func() { must(t, exec.Command("ip", "netns", "delete", c.prefix+machine)) })
	c.ip(t, machine, append(commands, "link set lo up")...)
}

func (c *cluster) ip(t *testing.T, machine string, commands ...string) {
	for _, line := range commands {
		must(t, exec.Command("ip", append([]string{"-n", c.prefix + machine}, strings.Fields(line)...)...))
	}
}

// boot runs the script of a machine as the first process of its namespaces.
func (c *cluster) boot(t *testing.T, machine string) *exec.Cmd {
	cmd := exec.Command("nsenter", "--net=/run/netns/"+c.prefix+machine, "unshare", "--mount", "--mount-proc", "bash", "-e", machine+".sh")
	log, err := os.OpenFile(filepath.Join(c.dir, machine+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.dir, log, log
	cmd.Env = []string{"PATH=" + c.dir + "/bin:" + c.packages + "/usr/bin:" + os.Getenv("PATH"), "HOME=" + c.dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd
}

// halt ends all processes of a machine at once, as a power loss does.
func halt(machine *exec.Cmd) {
	_ = machine.Process.Kill()
	_ = machine.Wait()
}

func (c *cluster) startControlPlane(t *testing.T) {
	c.addNetwork(t, "control", "link add br0 type bridge", "address add "+controlAddress+"/24 dev br0", "link set br0 up")
	tokens := ""
	for _, name := range []string{"admin", "plain", "trusted", "rationed", "guest"} {
		token, group := rand.Text(), "users"
		if name == "admin" {
			group = "system:masters"
		}
		tokens += fmt.Sprintf("%s,%s,%[2]s,%s\n", token, name, group)
		c.write(t, name+".json", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "test",
			"contexts": [{"name": "test", "context": {"cluster": "test", "user": "u", "namespace": %q}}],
			"clusters": [{"name": "test", "cluster": {"server": "https://%s:6443", "insecure-skip-tls-verify": true}}],
			"users": [{"name": "u", "user": {"token": %q}}]}`, name, controlAddress, token))
	}
	c.write(t, "tokens.csv", tokens)
	c.write(t, "registry.yaml", fmt.Sprintf("version: 0.1\nlog: {level: error}\nhttp: {addr: '%s'}\nstorage: {filesystem: {rootdirectory: %s/registry}, delete: {enabled: true}}\n", registryHost, c.dir))
	// A lost node's pods are replaced after 25 s, instead of after six minutes.
	c.write(t, "control.sh", `
		openssl genrsa -out accounts.key 2048
		docker-registry serve registry.yaml &
		etcd --data-dir etcd --unsafe-no-fsync &
		kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address `+controlAddress+` --advertise-address `+controlAddress+` \
			--cert-dir pki --token-auth-file tokens.csv --authorization-mode RBAC --allow-privileged \
			--service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer test \
			--service-cluster-ip-range 10.78.0.0/24 --kubelet-preferred-address-types InternalIP --default-unreachable-toleration-seconds 5 &
		until kubectl --kubeconfig admin.json get --raw /readyz; do sleep 1; done
		kube-controller-manager --kubeconfig admin.json --leader-elect=false --secure-port 0 --node-monitor-grace-period 20s \
			--flex-volume-plugin-dir plugins --service-account-private-key-file accounts.key --root-ca-file pki/apiserver.crt &
		kube-scheduler --kubeconfig admin.json --leader-elect=false --secure-port 0 &
		wait`)
	control := c.boot(t, "control")
	t.Cleanup(func() { halt(control) })
	eventually(t, "the API server", func() bool { return c.inside("admin", "kubectl", "get", "--raw", "/readyz").Run() == nil })
}

func (c *cluster) startNode(t *testing.T, i int) {
	name, address := fmt.Sprint("node", i), fmt.Sprint(controlAddress, i)
	dir := filepath.Join(c.dir, name)
	c.addNetwork(t, name, "link add eth0 type veth peer name "+name+" netns "+c.prefix+"control", "address add "+address+"/24 dev eth0", "link set eth0 up")
	c.ip(t, "control", "link set "+name+" master br0 up")
	c.write(t, name+"/cni/pods.conflist", fmt.Sprintf(`{"cniVersion": "0.4.0", "name": "pods", "plugins": [
		{"type": "bridge", "bridge": "cni0", "isGateway": true, "ipam": {"type": "host-local", "subnet": "10.79.%d.0/24"}}]}`, i))
	c.write(t, name+"/containerd.toml", fmt.Sprintf(`version = 2
		root = "%[1]s/containerd"
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "%[2]s/pause:1"
		restrict_oom_score_adj = true
		cni = {bin_dir = "%[3]s/usr/lib/cni", conf_dir = "%[1]s/cni"}
		[plugins."io.containerd.grpc.v1.cri".registry.mirrors."%[2]s"]
		endpoint = ["http://%[2]s"]`, dir, registryHost, c.packages))
	c.write(t, name+"/kubelet.yaml", fmt.Sprintf(`{"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
		"cgroupsPerQOS": false, "enforceNodeAllocatable": [], "failSwapOn": false, "makeIPTablesUtilChains": false, "resolvConf": "", "oomScoreAdj": 0,
		"evictionHard": {"memory.available": "100Mi"}, "imageGCHighThresholdPercent": 100, "volumePluginDir": "%s/plugins",
		"authentication": {"anonymous": {"enabled": true}, "webhook": {"enabled": false}}, "authorization": {"mode": "AlwaysAllow"}}`, dir))
	// A kubelet writes six settings of the kernel. Files stand in for them.
	c.write(t, name+".sh", fmt.Sprintf(`
		for own in /run /var/lib /var/log; do mount -t tmpfs tmpfs $own; done
		for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
			file=$(mktemp -p /run); echo 0 >$file; mount --bind $file /proc/sys/$setting
		done
		mount --make-rshared /
		containerd --config %[1]s/containerd.toml &
		until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done
		kubelet --config %[1]s/kubelet.yaml --kubeconfig admin.json --hostname-override %[2]s --node-ip %[3]s --root-dir %[1]s/kubelet --cert-dir %[1]s/pki &
		wait`, dir, name, address))
	c.nodes[name] = c.boot(t, name)
	t.Cleanup(func() { halt(c.nodes[name]) })
}

// pushImages makes the images of sandboxes and of engines from this machine's programs.
func (c *cluster) pushImages(t *testing.T) {
	c.copyPrograms(t, "pause", "sleep")
	c.copyPrograms(t, "engine", "dockerd", "containerd", "containerd-shim-runc-v2", "runc", "docker-init", "docker-proxy", "iptables", "sh", "mkdir")
	extensions, _ := filepath.Glob("/usr/lib/*/xtables/*")
	for _, path := range extensions {
		c.copyWithLibraries(t, "engine", path, path)
	}
	for _, name := range []string{"engine/tmp/.keep", "engine/run/.keep", "engine/var/.keep"} {
		c.write(t, name, "")
	}
	c.write(t, "engine/etc/group", "root:x:0:\ndocker:x:1:\n")
	c.write(t, "engine/etc/passwd", "root:x:0:0::/root:/bin/sh\n")
	eventually(t, "the registry", func() bool { return c.helper("tags", "pause").Run() == nil })
	must(t, c.helper("push", "pause", filepath.Join(c.dir, "pause"), "sleep", "infinity"))
	must(t, c.helper("push", "docker", filepath.Join(c.dir, "engine"))) // only an image of this name gets engineScript
}

func (c *cluster) copyPrograms(t *testing.T, image string, names ...string) {
	for _, name := range names {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		c.copyWithLibraries(t, image, path, "/bin/"+name)
	}
}

var absolutePath = regexp.MustCompile(`/\S+`)

func (c *cluster) copyWithLibraries(t *testing.T, image, from, to string) {
	libraries, _ := exec.Command("ldd", from).Output() // it fails for a static program
	copies := map[string]string{to: from}
	for _, path := range absolutePath.FindAllString(string(libraries), -1) {
		copies[path] = path
	}
	for to, from := range copies {
		if _, err := os.Stat(filepath.Join(c.dir, image, to)); err == nil {
			continue
		}
		content, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		c.write(t, filepath.Join(image, to), string(content))
	}
}

// podGroups returns the cgroups of the containers of pods, each after its parent.
func podGroups() (groups []string) {
	roots, _ := filepath.Glob("/sys/fs/cgroup/*/k8s.io")
	for _, root := range append(roots, "/sys/fs/cgroup/k8s.io") {
		_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
	}
	return groups
}

// podsTime returns the processor time of all pods so far, with that of commands from outside.
func podsTime() time.Duration {
	if text, err := os.ReadFile("/sys/fs/cgroup/cpuacct/k8s.io/cpuacct.usage"); err == nil {
		n, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		return time.Duration(n)
	}
	var micros time.Duration
	text, _ := os.ReadFile("/sys/fs/cgroup/k8s.io/cpu.stat") // there is none before the first pod
	_, _ = fmt.Sscanf(string(text), "usage_usec %d", &micros)
	return micros * time.Microsecond
}
