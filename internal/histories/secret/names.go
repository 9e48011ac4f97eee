package secret

import (
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

var (
	// nameWord matches a word of a name such as DB_PASSWORD, ssl.key-password or apiKey.
	nameWord = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	// strongWord matches the words that mark a secret anywhere in a name.
	strongWord = regexp.MustCompile(`passw(?:or)?d|passphrase|secret|credential`)
	// lastWord matches the words that mark a secret only at the end of a name.
	lastWord = regexp.MustCompile(`^(?:(?:require|db|root|admin|user|store|key|my|pg)?pass|(?:root|admin|bind|db)?pw|pwd|\w*token|(?:api|access|private|master|license)key|(?:master|primary)?auth|authorization|cookie|salt|creds?)$`)
)

// aboutSecrets are the last words of names whose values only describe a secret, as in POSTGRES_PASSWORD_FILE.
var aboutSecrets = strings.Fields(`file files path dir name id method mode type encryption algorithm policy provider encoder
	enabled disabled required length size ttl timeout lifetime stdin env url uri`)

// switches are the first words of names that take no secret, as in --skip-auth.
var switches = strings.Fields("no skip ask prompt use with without enable disable")

// dataKeys are the words before "key" with which it names data, or a key that is public.
var dataKeys = strings.Fields("public pub first last partition routing sort shard row cache idempotency per")

// stages are the last words of names that only say which of several values is meant, as in API_TOKEN_STAGING.
var stages = strings.Fields("dev development test testing stage staging prod production live sandbox local ci old new previous current next")

// aboutUse are the words after "token" or "key" with which a name describes the use of a secret, as in TOKEN_ISSUER.
var aboutUse = strings.Fields(`host hostname address endpoint server service domain issuer audience user username header prefix
	class converter serializer deserializer format version`)

func wordsOf(name string) []string {
	words := nameWord.FindAllString(name, -1)
	for i, word := range words {
		words[i] = strings.ToLower(word)
	}
	return words
}

// IsName reports whether the value of a variable or an option of this name is a secret. It is true for
// DB_PASSWORD, --requirepass, apiKey and API_TOKEN_STAGING. It is false for PASSWORD_FILE, PWD and --key.
func IsName(name string) bool {
	if name == "PWD" {
		return false
	}
	words := wordsOf(name)
	for !marks(words) {
		if len(words) == 0 || !slices.Contains(stages, words[len(words)-1]) {
			return false
		}
		words = words[:len(words)-1]
	}
	return true
}

// mayBeName reports whether name has a word that would mark a secret at its end, as API_TOKEN_ACME does. The value then
// decides. The word "auth" does not count, since it is the topic of many other settings.
func mayBeName(name string) bool {
	words := wordsOf(name)
	for i := len(words) - 1; i > 0 && len(words) <= wordsMax; i-- {
		if slices.Contains(aboutSecrets, words[i]) || slices.Contains(aboutUse, words[i]) {
			return false
		}
		if words[i-1] != "auth" && marks(words[:i]) {
			return true
		}
	}
	return false
}

// wordsMax is the number of words of the longest name that mayBeName searches.
const wordsMax = 16

// marks reports whether a name of exactly these words marks a secret.
func marks(words []string) bool {
	if len(words) == 0 {
		return false
	}
	last, joined := words[len(words)-1], strings.Join(words, "")
	switch {
	case strings.HasSuffix(joined, "secretid"): // as in HashiCorp's Vault
		return true
	case slices.Contains(aboutSecrets, last), slices.Contains(switches, words[0]), slices.Contains(words, "empty"):
		return false
	case strings.HasSuffix(joined, "initialclustertoken"): // the name of a cluster of etcd
		return false
	case strongWord.MatchString(joined):
		return true
	case last == "key":
		return len(words) > 1 && !slices.Contains(dataKeys, words[len(words)-2])
	default:
		return lastWord.MatchString(last)
	}
}

// valueMin is the length of the shortest secret that is masked by its value.
const valueMin = 6

// commonWords has the usual placeholders for passwords, and the words that checkers read in errors and records. To mask
// one of them everywhere would make logs unreadable and reveal the word, and could change a verdict.
const commonWords = `password passwords secret secrets example changeme default development production testing disabled enabled required
	bearer string administrator username localhost database cluster primary replica leader follower master server client torture
	postgres postgresql mariadb mongodb rabbitmq cassandra elasticsearch clickhouse zookeeper minioadmin keycloak 1234567890
	timeout mismatch not-leader not sent object-gone key-in-use compacted absent unavailable unsupported
	connection refused: the node stays down with a damaged file
	migrate restart version external supervised removed
	snapshot invalid unknown vacuous complete interrupted failed the client is broken no answer from the client program
	aborted not-holder deadlock serialization-failure unreachable deadline exceeded timed out not answer not seen hidden by within`

// isCommon reports whether value is too short or too common to be masked wherever it occurs. public has further common words.
func isCommon(value string, public []string) bool {
	within := func(word string) bool { return strings.Contains(word, value) }
	if len(value) < valueMin {
		return true
	}
	repeatsOneByte := strings.Trim(value, value[:1]) == ""
	// Checkers read the kind of each fault that a nemesis injects, and each such kind has a line of help.
	inKind := func(t faultkind.Traits) bool { return t.Help != "" && strings.Contains(t.Name, strings.ToLower(value)) }
	return repeatsOneByte || strings.Contains(commonWords, strings.ToLower(value)) || slices.ContainsFunc(faultkind.All(), inKind) || slices.ContainsFunc(public, within)
}
