package story

// template explains one kind of anomaly.
type template struct {
	// tell returns one or two sentences about what happened. If it is nil or returns nil, the
	// checker's reason is retold: checkers share kinds, and prove them by different ops.
	tell func(*scene) []string
	rule string // the guarantee in plain words
}

// templateOf returns the template of a kind of anomaly, or the general one.
func templateOf(kind string) template {
	if t, ok := templates[kind]; ok {
		return t
	}
	return template{rule: "the guarantees that were checked allow no anomaly of this kind"}
}

const serial = "transactions must appear to run one at a time, in a single order"

var templates = map[string]template{
	// Registers, sets, counters and lists, as clients see them.
	"stale-read":             {sequence, "a read must reflect every write that was acknowledged, or read by anyone, before the read began"},
	"nonlinearizable":        {sequence, "operations must appear to take effect one at a time, each between its request and its answer, and no such order gives these answers"},
	"lost":                   {missing, "an element that was acknowledged or read must be in every later read"},
	"stale":                  {missing, "a read must return every element that was acknowledged or read before it began"},
	"revived":                {revived, "a write that is reported as failed must not take effect"},
	"unexpected":             {nil, "a set may only hold elements that a client added"},
	"duplicated":             {nil, "a set holds each element once"},
	"applied-twice":          {nil, "one request must take effect at most once, even if it is sent again"},
	"out-of-bounds":          {nil, "a counter must include every acknowledged add, and no add that failed"},
	"id-reused":              {nil, "a number or id, once given to one update, must never be given to another"},
	"version-conflict":       {nil, "each version belongs to one write"},
	"version-order":          {nil, "a later write must get a later version"},
	"lost-append":            {missing, "an acknowledged append must stay in its list"},
	"duplicate-elements":     {nil, "an element that was appended once must be in the list once"},
	"garbage-read":           {nil, "a list may only hold elements that a client appended"},
	"incompatible-order":     {nil, "a list only grows at its end, so of two reads one must be the beginning of the other"},
	"internal":               {ownAppend, "a transaction must see its own earlier reads and appends"},
	"lost-update":            {nil, "of two transactions that read and change the same state, one must see the change of the other"},
	"G0":                     {nil, "the writes of two transactions must not interleave"},
	"G0-process":             {nil, "the appends of one client must take effect in the order in which it made them"},
	"G0-realtime":            {nil, "an append that was acknowledged before another began must come first in the list"},
	"G1a":                    {revived, "nobody may read what a failed transaction wrote"},
	"G1b":                    {nil, "a read must see all writes of a transaction, or none"},
	"G1c-process":            {nil, "a client cannot read what it only writes later"},
	"G1c-realtime":           {nil, "a read cannot return what is only written after it"},
	"G-single-item":          {fractured, "a transaction must see all writes of the transactions on which it depends"},
	"G-single-item-process":  {missing, "a client must see what it has appended or read before"},
	"G-single-item-realtime": {missing, "a read must see every append that was acknowledged or read before it began"},
	"wrong-total":            {nil, "a total must be the sum of the updates, with none lost and none counted twice"},
	"wrong-value":            {nil, "an answer must be what the updates that the node has received amount to"},
	"non-monotonic-read":     {nil, "a node must not show an older state than it has shown before"},
	"read-your-writes":       {nil, "a session must see its own earlier writes"},
	"monotonic-reads":        {nil, "a session must not read an older state than it has read before"},
	"wrong-outcome":          {nil, "the outcome that a client is told must be what happened to its request"},

	// Transactions on several keys.
	"fractured-read":              {fractured, "a transaction must see all writes of another, or none"},
	"fractured-read-process":      {nil, "a transaction must see all writes of its client's earlier transactions"},
	"causality-violation":         {nil, "a transaction that sees a write must see all that its writer had seen"},
	"long-fork":                   {nil, "all transactions must see independent writes in the same order"},
	"G1c":                         {nil, "transactions must not depend on each other's writes in a circle"},
	"G-nonadjacent-item":          {nil, serial},
	"G-nonadjacent-item-process":  {nil, serial + ", which keeps the order of each client"},
	"G-nonadjacent-item-realtime": {nil, serial + ", which keeps the order of real time"},
	"G2-item":                     {nil, serial},
	"G2-item-process":             {nil, serial + ", which keeps the order of each client"},
	"G2-item-realtime":            {nil, serial + ", which keeps the order of real time"},

	// Locks.
	"two-holders": {twoHolders, "a lock has one holder, so a former holder must not write once another client has acquired it"},
	"token-order": {nil, "each grant of a lock must have a greater token than all earlier ones"},

	// Health of any node.
	"no-recovery":     {unrecovered, "once the faults are over, every node must serve requests again within the recovery time"},
	"unavailable":     {nil, "a node must serve requests while it can reach the nodes that it needs"},
	"unplanned-crash": {ended, "a node's process may only end when a fault ends it"},
	"node-panic":      {ended, "a node must not panic, whatever the faults"},
	"log-pattern":     {logged, "no node may log a line that is declared as a sign of a defect"},

	// Replicated logs.
	"lost-acknowledged-write": {nil, "a write that was acknowledged to a client must survive, unless a later write replaces it"},
	"durability-lost":         {nil, "what a node has stored or promised must still be there after its restart"},
	"early-ack":               {nil, "a write may be acknowledged only after it is safely in the log (committed)"},
	"under-replicated":        {nil, "a write counts as done only when enough nodes have it on disk"},
	"replica-gap":             {nil, "a replica must apply the primary's log without skipping an entry"},
	"replica-reorder":         {nil, "a replica must apply the primary's log in its order"},
	"replica-wrote":           {nil, "only the primary may accept writes"},
	"not-refused":             {nil, "a replica must refuse requests that only the primary may answer"},
	"no-truncate":             {nil, "after a failover, a node must discard the entries that the new primary does not have"},
	"no-convergence":          {nil, "once the faults are over, all nodes must arrive at the same log"},
	"minority-elected":        {nil, "a node may lead only after a majority has stored its votes for it on disk"},
	"double-vote":             {nil, "a node votes for one candidate in a term, even across restarts"},
	"term-regressed":          {nil, "a node's term (the number of the election) never decreases, even across restarts"},
	"two-leaders-in-term":     {nil, "an election term has at most one leader"},
	"leader-completeness":     {nil, "a new leader must have every entry that was committed before"},
	"committed-truncated":     {nil, "a committed entry must never be removed from a log"},
	"state-machine-safety":    {nil, "all nodes must apply the same entries, with the same results"},
	"overlapping-leases":      {nil, "a node's lease (its right to answer reads alone) must end before its successor takes over"},
	"applied-unknown":         {nil, "a replica may only apply entries that a primary has stored in its log"},
	"dirty-read":              {nil, "a node must not show writes that it could still lose"},
	"entry-skipped":           {nil, "a node must apply every committed entry, in order"},
	"stale-vote":              {nil, "a node may only vote for a candidate whose log is at least as up to date as its own"},

	// Chain replication.
	"answer-not-at-tail": {nil, "only the tail, the last node of the chain, may answer, since only it knows what all nodes have"},
	"ack-before-tail":    {nil, "a write may be acknowledged only after every node of the chain has stored it"},
	"dirty-answer":       {nil, "a read may only return updates that have reached the tail, the last node of the chain"},
	"stale-epoch-answer": {nil, "once the chain is rearranged (a new epoch), no node may answer by the old arrangement"},
	"lost-inflight":      {nil, "when the chain is repaired, a node must pass on every update that its new successor lacks"},
	"gap":                {nil, "a node of the chain must append updates in order, without skipping one"},
	"update-propagation": {nil, "updates flow down the chain, so a node must have every update that its successor has"},

	// Broadcast.
	"agreement":          {nil, "a message that one correct node delivers must be delivered by all correct nodes"},
	"duplicate-delivery": {nil, "a node delivers each message once"},
	"fifo-order":         {nil, "a node must deliver the messages of one sender in the order in which they were sent"},
	"causal-order":       {nil, "a node may deliver a message only after all messages that its sender had delivered or sent before"},
	"total-order":        {nil, "all nodes must deliver messages in the same order"},
	"order-gap":          {nil, "all nodes must deliver the same sequence of messages, without skipping one"},
	"validity":           {nil, "a node that stays up must deliver its own messages"},
	"duplicate":          {nil, "what was added once must be returned once"},

	// Replicas that merge.
	"divergence":               {nil, "replicas may lag behind each other, but must arrive at the same state"},
	"strong-convergence":       {nil, "replicas that have received the same updates must have the same state"},
	"order-disagreement":       {nil, "all replicas must show the elements of a sequence in the same order"},
	"dot-reused":               {nil, "a replica must give each update a new number, even after a restart, or its peers take two updates for one"},
	"dropped-sibling":          {nil, "a replica may drop a version only for one whose writer had seen it; concurrent versions must both stay"},
	"unresolved-ancestor":      {nil, "a replica must drop a version once it knows the write that replaced it"},
	"resurrected-delete":       {nil, "a deleted value must not come back"},
	"lost-to-seen":             {nil, "a write must win over every version that its writer had seen, whatever the clocks say"},
	"non-monotonic-visibility": {nil, "a replica must not forget an update that it has known, even across restarts"},
	"timestamp-regressed":      {nil, "a write must get a greater timestamp than every write that its replica has seen"},
	"impossible-value":         {nil, "a read must return a value that some of the updates can produce"},
	"remove-ignored":           {nil, "a remove must undo every add of the element that its replica has seen"},
	"lost-add":                 {nil, "an acknowledged add must stay until a remove undoes it"},
	"undelivered":              {nil, "once the faults are over, every update must reach every replica in time"},

	// Shards.
	"two-owners":              {nil, "a key has one owner at a time: the old owner must release a shard before the new one takes it"},
	"serve-after-handover":    {nil, "a node must stop serving a shard once it has handed it over"},
	"serve-without-ownership": {nil, "a node may only serve shards that it owns"},
	"stale-map-accepted":      {nil, "a node must refuse a key that the newest shard map known to it assigns to another node"},
	"lost-at-handover":        {nil, "a shard must reach its new owner with every acknowledged write"},
	"scan-missing":            {nil, "a scan must return every key that existed throughout it, even while shards move"},
	"map-overlap":             {nil, "the shard map must assign each key to one shard"},
	"lost-key":                {nil, "a key that was written and not deleted must be in some shard at the end"},
	"duplicated-key":          {nil, "a key must be in one shard only"},
	"handover-stuck":          {nil, "once the faults are over, every shard must reach its new owner"},

	// Atomic commit.
	"AC1-disagreement":             {nil, "all nodes of a transaction must reach the same decision, commit or abort"},
	"AC2-reversed":                 {nil, "a node must never change its decision on a transaction"},
	"AC3-commit-without-unanimity": {nil, "a transaction may commit only after every participant has voted yes"},
	"AC5-undecided":                {nil, "a participant that voted yes must remember the transaction, even across restarts, and finally commit or abort it"},
	"answer-before-decision":       {nil, "the coordinator must store its decision before it tells the client"},
	"early-release":                {nil, "a participant that voted yes must keep the transaction's locks until it knows the decision"},
	"partial-commit":               {nil, "a committed transaction must make all of its changes"},
	"deadlock":                     {nil, "transactions must not wait for each other's locks in a circle"},

	// Idempotency.
	"duplicate-effect":          {nil, "a request that is sent again must take effect only once"},
	"wrong-effect":              {nil, "the effect of a request must be the one that its client asked for"},
	"lost-acknowledged-effect":  {nil, "a request that is reported as successful must have taken effect"},
	"failed-effect":             {nil, "a request that is reported as failed must not take effect"},
	"cached-error":              {nil, "a repeated request must be tried anew if the earlier one failed without an effect"},
	"payload-mismatch-accepted": {nil, "a request that reuses the idempotency key of a different request must be refused"},
	"unrelated-error":           {nil, "a duplicate of a request in progress must get its result, or be told that it is in progress"},
	"different-reply":           {nil, "a repeated request must get the reply of the first one"},
	"false-conflict":            {nil, "a request may be refused as a conflict only if a different request has used its idempotency key"},
	"false-progress":            {nil, "a request may be refused as in progress only while another with its idempotency key is"},
	"not-expired":               {nil, "an idempotency key must be forgotten when its time is over"},

	// Retries.
	"delay-too-long":        {nil, "the wait before a retry must not exceed the configured backoff and its cap"},
	"delay-too-short":       {nil, "the wait before a retry must be at least the configured backoff"},
	"reset-too-often":       {nil, "the wait must grow with each retry of a call, whatever happens to other calls"},
	"no-jitter":             {nil, "waits before retries must vary at random, so that callers do not retry in step"},
	"attempt-after-give-up": {nil, "a caller that has given up a call must not try it again"},
	"retried-non-retryable": {nil, "a caller must not retry after a permanent error"},
	"over-budget":           {nil, "a caller may retry only while its retry budget has a token left"},
	"gave-up-early":         {nil, "a caller must retry while it has attempts, time and budget left"},

	// Circuit breakers.
	"leak-when-open":       {nil, "an open circuit breaker must reject every call until its cooldown is over"},
	"too-many-probes":      {nil, "a half-open circuit breaker may let only the configured number of trial calls (probes) pass"},
	"never-half-opens":     {nil, "after its cooldown, an open circuit breaker must let a trial call pass"},
	"stuck-half-open":      {nil, "a half-open circuit breaker must let calls pass until it has enough trial calls (probes)"},
	"opened-without-cause": {nil, "a circuit breaker may open only after enough of its recent calls have failed"},
	"did-not-open":         {nil, "a circuit breaker must open, and reject calls, once enough of its recent calls have failed"},
	"closed-without-probe": {nil, "a circuit breaker may close only after enough trial calls (probes) have succeeded"},
	"late-reply-closed":    {nil, "only trial calls may close a half-open circuit breaker, not late replies to earlier calls"},
}
