package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

type driver struct {
	config database.Config
	settings
	user, password string
	tls            *tls.Config       // nil: no TLS
	flags          map[string]string // of etcdctl, for the settings of TLS
	logins         sync.Map          // *login by address
}

// New returns the driver of a run. The variables of etcdctl supply what the URL lacks.
func New(config database.Config) (_ database.Driver, err error) {
	u := config.URL
	d := &driver{config: config, settings: settings{
		namespace: config.Namespace() + "/", serializable: u.ReadsAnywhere(), compacts: config.Disposable, retries: true,
	}}
	if u.Path != "" {
		d.namespace = u.Path + "/" + d.namespace
	}
	user, password := config.Getenv("ETCDCTL_USER"), config.Getenv("ETCDCTL_PASSWORD")
	if name, own, _ := strings.Cut(user, ":"); password == "" && cmp.Or(u.User, name) == name {
		user, password = name, own
	}
	d.user, d.password = cmp.Or(u.User, user), cmp.Or(u.Password, password)
	if d.user != "" && d.password == "" {
		return nil, fmt.Errorf("etcd's user %q has no password: set ETCDCTL_PASSWORD. To log in by a certificate, name no user", d.user)
	}
	if d.tls, d.flags, err = tlsOf(config); err != nil {
		return nil, err
	}
	return d, nil
}

// variableOf returns the variable that stands for a flag of etcdctl.
func variableOf(flag string) string {
	return "ETCDCTL_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// tlsOf returns the settings of TLS, also as flags of etcdctl. They are nil if nothing asks for TLS. Each parameter is
// such a flag, and has its variable.
func tlsOf(config database.Config) (*tls.Config, map[string]string, error) {
	params, err := config.URL.Settings("cacert", "cert", "key", "insecure-skip-tls-verify")
	if err != nil {
		return nil, nil, err
	}
	flags := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if params[name] == "" { // as in etcdctl, since an unset variable of a script must not turn TLS off
			return nil, nil, fmt.Errorf("the parameter %s is empty: give it a value, or leave it out", name)
		}
	}
	allowsPlain, err := strconv.ParseBool(cmp.Or(config.Getenv("ETCDCTL_INSECURE_TRANSPORT"), "true"))
	if err != nil {
		return nil, nil, errors.New("ETCDCTL_INSECURE_TRANSPORT must be true or false")
	}
	demanded := config.URL.TLS || len(params) > 0 || !allowsPlain
	take := func(name string) string {
		flags[name] = cmp.Or(params[name], config.Getenv(variableOf(name)))
		return flags[name]
	}
	files := database.TLSFiles{Authority: take("cacert"), Certificate: take("cert"), Key: take("key")}
	trustsAll, err := strconv.ParseBool(cmp.Or(take("insecure-skip-tls-verify"), "false"))
	switch {
	case err != nil:
		return nil, nil, errors.New("the parameter insecure-skip-tls-verify, or ETCDCTL_INSECURE_SKIP_TLS_VERIFY, must be true or false")
	case !demanded && !trustsAll && files == database.TLSFiles{}:
		return nil, nil, nil
	}
	settings, err := files.Load()
	if err == nil {
		settings.InsecureSkipVerify = trustsAll
	}
	return settings, flags, err
}

// Connect implements database.Driver.
func (d *driver) Connect(_ context.Context, e system.Endpoint) (database.Client, error) {
	return &tenant{Client: newClient(d.linkTo(e), e.Workload, d.settings), driver: d, endpoint: e}, nil
}

func (d *driver) linkTo(e system.Endpoint) *Link {
	l := &Link{address: e.Address, tls: d.tls.Clone(), guard: d.config.Guard}
	if l.tls != nil {
		l.tls.ServerName = d.config.HostName(e)
	}
	if d.user != "" {
		shared, _ := d.logins.LoadOrStore(e.Address, &login{user: d.user, password: d.password, turn: make(chan struct{}, 1)})
		l.login = shared.(*login)
	}
	return l
}

// Removal returns a command of etcdctl, which asks for the password unless ETCDCTL_PASSWORD has it.
func (d *driver) Removal() string {
	hosts, _ := d.config.URL.Addresses(d.config.Getenv) // no variable names a host of etcd, so nothing can fail
	// A password may follow the user's name.
	user, _, _ := strings.Cut(d.user, ":")
	scheme, flags := "http://", map[string]string{"user": user}
	if d.tls != nil {
		scheme, flags["insecure-transport"] = "https://", "false" // or etcdctl ignores insecure-skip-tls-verify
	}
	flags["endpoints"] = scheme + strings.Join(hosts, ","+scheme)
	maps.Copy(flags, d.flags)
	unset, command := "", "etcdctl"
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if flags[name] == "" {
			continue
		}
		command += " --" + name + "=" + shell.Word(flags[name])
		if d.config.Getenv(variableOf(name)) != "" { // etcdctl refuses a flag beside its variable
			unset = cmp.Or(unset, "env ") + "-u " + variableOf(name) + " "
		}
	}
	return unset + command + " del --prefix " + shell.Word(d.namespace)
}

// A tenant is a client of a cluster that may have other users.
type tenant struct {
	*Client
	driver   *driver
	endpoint system.Endpoint
	survey   database.Survey
}

// Do implements system.Client.
func (t *tenant) Do(ctx context.Context, op histories.Op) (any, error) {
	err := t.vetOnce(ctx)
	if errors.As(err, new(system.NoEffect)) {
		return nil, err
	}
	if err != nil {
		return nil, withoutEffect(err)
	}
	return t.Client.Do(ctx, op)
}

// vetOnce vets a member that has not answered during the inspection.
func (t *tenant) vetOnce(ctx context.Context) error {
	guard := t.Link.guard
	if guard == nil || guard.Watches(t.endpoint.Address) {
		return nil
	}
	_, err := t.driver.vet(ctx, t.endpoint)
	if errors.As(err, new(database.Misconfigured)) {
		guard.Refuse(err)
	}
	return err
}

// Setup tests the connection, the login and the rights to the namespace. It changes nothing.
func (t *tenant) Setup(ctx context.Context, _ int) error {
	if err := t.Link.diagnose(ctx); err != nil {
		return err
	}
	// A member checks the rights to all steps, even if the condition is false. A real delete could
	// time out, and remove the run's data later.
	never, all := clientv3.Compare(clientv3.Version("setup"), "<", 0), clientv3.WithPrefix()
	_, err := t.Etcd.Txn(clientv3.WithRequireLeader(ctx)).If(never).Then(clientv3.OpGet("", all), clientv3.OpDelete("", all)).Commit()
	switch {
	case err == errWrongPassword:
		return database.Misconfiguredf("etcd refuses the user %q or its password: correct the URL or ETCDCTL_PASSWORD", t.Link.login.user)
	case err == rpctypes.ErrUserEmpty:
		return database.Misconfiguredf("etcd wants a login: name a user, as in etcd://USER@HOST, and set ETCDCTL_PASSWORD")
	case err == rpctypes.ErrPermissionDenied:
		return database.Misconfiguredf("etcd's user may not read and write the keys with the prefix %q: run etcdctl role grant-permission ROLE --prefix readwrite %s, "+
			"or add a permitted prefix to the URL, as in etcd://HOST/team or etcd://HOST//team for /team", t.namespace, strings.TrimRight(t.namespace, "0123456789/"))
	case status.Code(err) == codes.Unimplemented:
		return errOtherProtocol
	case err != nil:
		return err
	}
	t.survey = database.Survey{Notes: t.notes(ctx), Model: "strict-serializable"}
	if t.serializable {
		t.survey.Model = "serializable"
	}
	return nil
}

// notes returns the member's version, as far as it tells it.
func (t *tenant) notes(ctx context.Context) []string {
	s, err := pb.NewMaintenanceClient(t.Link).Status(ctx, &pb.StatusRequest{})
	notes := []string{"etcd " + cmp.Or(s.GetVersion(), "of an unknown version")}
	if t.Link.guard != nil {
		notes = append(notes, t.Link.guard.Note())
	}
	if rpctypes.Error(err) == rpctypes.ErrPermissionDenied {
		return append(notes, "torture cannot find the leader, since etcd 3.6.0 to 3.6.11 tell their status only to the role root")
	}
	return notes
}

// Survey implements database.Client.
func (t *tenant) Survey() database.Survey { return t.survey }

// Remove implements database.Client. The leases of locks expire by themselves.
func (t *tenant) Remove(ctx context.Context) (err error) {
	// A restart voids a token. Behind a balancer, even a new token may reach a member before that has applied the login.
	for range 5 {
		if _, err = t.Etcd.Delete(clientv3.WithRequireLeader(ctx), "", clientv3.WithPrefix()); err != errInvalidToken {
			break
		}
	}
	return err
}
