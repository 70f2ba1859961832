/*
 * A Spin model of the voting rules in docs/internals/membership.md, which also says what the model omits.
 * It has three voters and one package. Each alternative of the loop at the end is one atomic step, and Spin tries every
 * order of the steps. A partition or a dead node needs no step of its own, because no voter ever has to take a step.
 *
 *   spin -a [-DOPTION...] voters.pml && cc -O2 -DSAFETY -DBFS -DNOREDUCE -o pan pan.c && ./pan
 *   spin -t [-DOPTION...] voters.pml      prints the steps that lead to a violation
 *
 * ARBITER makes the third voter an arbiter. Each of the options NO_BOOT_RULE, NO_JOINT_CONSENSUS, VOTES_WHILE_UNLEASED,
 * NO_ROLLBACK_RULE and FORCED_MINORITY must cause a violation. ONLY_SAFETY omits the second property, which
 * may otherwise fail first.
 *
 * TWO_FORCES lets an operator force any set twice, and divides an election into steps. A second quorum may then serve
 * beside the forced nodes, so the third and fourth properties replace the first two. Each of the options
 * FORCES_SHARE_TERM and ELECTS_IN_FORCED_RANGE must then cause a violation.
 */
#define VOTERS 3
#ifdef ARBITER
#define NODES 2
#else
#define NODES 3
#endif
#ifndef ELECTIONS
#define ELECTIONS 2 /* The number of elections in a run, which begins with node 0 in office. */
#endif
#ifndef CHANGES
#define CHANGES 3 /* The number of changes to the voters or the placement in a run. */
#endif
#ifndef FORCES
#ifdef TWO_FORCES
#define FORCES 2
#else
#define FORCES 1
#endif
#endif

/* Rule P5. A range has room for fewer than RANGE / 2 elections. */
#define RANGE 8
#define ownRange(n, known, ticks) ((((known) / (RANGE * VOTERS) + (ticks)) * VOTERS + (n)) * RANGE)
#ifdef FORCES_SHARE_TERM
#define forcedTerm(n, known, ticks) ((known) + RANGE)
#else
#define forcedTerm(n, known, ticks) ownRange(n, known, ticks)
#endif

/* Rule E12. The wait for a forced peer is omitted, because safety must not depend on it. */
#ifdef ELECTS_IN_FORCED_RANGE
#define nextTerm(n) (term[n] + 1)
#else
#define nextTerm(n) (term[n] - stateTerm[n] >= RANGE / 2 -> ownRange(n, term[n], 1) : term[n] + 1)
#endif

/* A set of voters is a bit mask. */
#define ALL 7
#define only(v) (1 << (v))
#define has(set, v) (((set) >> (v)) & 1)
#define size(set) (has(set, 0) + has(set, 1) + has(set, 2))
#define where(test, n) ((test(0, n) -> 1 : 0) | (test(1, n) -> 2 : 0) | (test(2, n) -> 4 : 0))
#define every(set, test, n) (((set) & where(test, n)) == (set))

/* The durable record of each voter: its term, and its cluster state with the version, the voters and the placement. */
byte term[VOTERS], stateTerm[VOTERS], revision[VOTERS];
byte voters[VOTERS] = ALL, oldVoters[VOTERS], owner[VOTERS];

/* The daemon of each node. */
bool leads[VOTERS] = { 1, 0, 0 };
bool committed[VOTERS] = { 1, 0, 0 };
byte votes[VOTERS]; /* The voters that have voted for a candidate. */

/* The kernel and the run directory of each node, which outlive the daemon but not a loss of power. */
bool serves[VOTERS], unleased[VOTERS], hasBooted[VOTERS];

/* The transfer of the coordinator's role that is under way: the successor plus one, and the term. */
byte offer, offerTerm;

/* The history of the run. `isLent` holds from a loan until the votes are back. */
byte elections, changes, forces;
bool isLent;

#define version(v) (stateTerm[v] * 32 + revision[v])
#define isMajority(of, set) (2 * size((of) & (set)) > size(of))
/* Rule Q1 */
#define isQuorum(n, set) (isMajority(voters[n], set) && (oldVoters[n] == 0 || isMajority(oldVoters[n], set)))

/* What voter v is to node n. */
#define answers(v, n) (term[v] == term[n])
#define hasStored(v, n) (version(v) == version(n))
#define isHeard(v, n) (version(v) <= version(n))
#define wouldVote(v, n) (isHeard(v, n) && term[v] <= term[n] && (v == n || isLeased(v)))

/* Rule O4 */
#ifdef VOTES_WHILE_UNLEASED
#define isLeased(v) true
#else
#define isLeased(v) (!unleased[v])
#endif

/* Rule E11 */
#ifdef NO_BOOT_RULE
#define mayCampaign(n) true
#else
#define mayCampaign(n) (!hasBooted[n] || !isQuorum(n, only(n)) || isMajority(ALL, where(isHeard, n)))
#endif

/* Rules Q2, E9 and C3 */
#define isInOffice(n) (leads[n] && committed[n] && isQuorum(n, where(answers, n)))
#define mayChange(n) (isInOffice(n) && isLeased(n))
#define mayChangeVoters(n) (mayChange(n) && oldVoters[n] == 0 && changes < CHANGES)

inline follow(v, newTerm) {
  term[v] = newTerm; leads[v] = false; committed[v] = false; votes[v] = 0
}

inline propose() {
  stateTerm[n] = term[n]; revision[n]++; committed[n] = false
}

inline copyStateTo(v) {
  stateTerm[v] = stateTerm[n]; revision[v] = revision[n];
  voters[v] = voters[n]; oldVoters[v] = oldVoters[n]; owner[v] = owner[n]
}

/* Rules E5, E7 and E9. A vote of the arbiter is a compare-and-swap (rule A3), so it is atomic like that of a node. */
inline elect(set) {
  d_step {
    elections < ELECTIONS && !leads[n] && mayCampaign(n) && isQuorum(n, set) && every(set, wouldVote, n) ->
    printf("%d is elected by the set %d\n", n, set);
    elections++; term[n] = nextTerm(n); follow(n, term[n]);
    if :: has(set, a) -> follow(a, term[n]) :: else fi;
    if :: has(set, b) -> follow(b, term[n]) :: else fi;
    leads[n] = true; propose()
  }
}

/* The same election in steps, between which anything else may happen. */
inline campaign() {
  d_step {
    elections < ELECTIONS && !leads[n] && mayCampaign(n) ->
    elections++; term[n] = nextTerm(n); follow(n, term[n]); votes[n] = only(n);
    printf("%d campaigns in term %d\n", n, term[n])
  }
}

inline collectVote(v) {
  d_step {
    votes[n] != 0 && term[v] < term[n] && wouldVote(v, n) ->
    printf("%d votes for %d\n", v, n);
    follow(v, term[n]); votes[n] = votes[n] | only(v)
  }
}

/* Rule E7, and the third property: a term has one coordinator. */
inline win() {
  d_step {
    votes[n] != 0 && isQuorum(n, votes[n]) ->
    printf("%d is elected\n", n);
    votes[n] = 0; leads[n] = true; propose();
    assert(!(leads[a] && answers(a, n)) && !(leads[b] && answers(b, n)))
  }
}

/* Rule E1. A refusal carries the term, but not the cluster state. */
inline hearTerm(v) {
  d_step { term[v] > term[n] -> printf("%d hears the term of %d\n", n, v); follow(n, term[v]) }
}

/* The fourth property: a voter that follows a coordinator keeps no record of another history. */
inline checkHistory(v) {
  d_step {
    leads[n] && answers(v, n) && version(v) >= version(n) ->
    assert(hasStored(v, n) && voters[v] == voters[n] && owner[v] == owner[n])
  }
}

/* Rules E1, A2 and A5 */
inline append(v) {
  d_step {
    leads[n] && term[v] <= term[n] && (term[v] < term[n] || version(v) < version(n)) ->
    printf("%d appends to %d\n", n, v);
    follow(v, term[n]);
    if :: version(v) < version(n) -> copyStateTo(v) :: else fi
  }
}

/* Rule C1. A coordinator has a lease from its first commit on (rule C8), which ends the wait of rule E11. */
inline commit() {
  d_step {
    leads[n] && !committed[n] && isQuorum(n, where(hasStored, n)) ->
    printf("%d commits\n", n);
    committed[n] = true; hasBooted[n] = false;
    if :: voters[n] == ALL && oldVoters[n] == 0 -> isLent = false :: else fi
  }
}

/* Rules C4 and N3, and the first property: two nodes never serve at once. */
inline grant(v) {
  d_step {
    v < NODES && isInOffice(n) && answers(v, n) && hasStored(v, n) && (hasBooted[v] || (owner[n] == v && !serves[v])) ->
    printf("%d grants a lease to %d\n", n, v);
    hasBooted[v] = false; serves[v] = owner[n] == v;
    assert(serves[0] + serves[1] + serves[2] <= 1)
  }
}

/* Rule C6. The wait for a lease is long enough (rule E8), but it does not close the gate of an unleased node. */
inline move(v) {
  d_step {
    v < NODES && changes < CHANGES && mayChange(n) && owner[n] != v &&
    (!serves[owner[n]] || (owner[n] != n && unleased[owner[n]])) ->
    printf("%d places the package on %d\n", n, v);
    changes++; owner[n] = v; propose()
  }
}

/* Rule H2 */
inline offerRole(v) {
  d_step {
    v < NODES && mayChange(n) && oldVoters[n] == 0 && offer == 0 && owner[n] == v && answers(v, n) && hasStored(v, n) ->
    printf("%d passes the role to %d\n", n, v);
    follow(n, term[n]); offer = v + 1; offerTerm = term[n]
  }
}

/* Rule H3 */
inline takeRole() {
  d_step {
    offer == n + 1 && term[n] == offerTerm ->
    printf("%d takes the role\n", n);
    offer = 0; offerTerm = 0; leads[n] = true; committed[n] = true; hasBooted[n] = false
  }
}

/* Rule V3 */
inline beginVoterChange(set) {
  printf("%d proposes the voters %d\n", n, set);
#ifndef NO_JOINT_CONSENSUS
  oldVoters[n] = voters[n];
#endif
  changes++; voters[n] = set; propose()
}

inline finishVoterChange() {
  d_step {
    mayChange(n) && oldVoters[n] != 0 ->
    printf("%d finishes the change of voters\n", n);
    oldVoters[n] = 0; propose()
  }
}

/*
 * Rule V5, and rule V1 with `onArbiterLoss: keep`. The coordinator may borrow the other votes at any moment, because
 * safety must not depend on why it does so.
 */
inline borrowVotes() {
  d_step { mayChangeVoters(n) && voters[n] == ALL -> isLent = true; beginVoterChange(only(n)) }
}

/* Rules V1 and V6 */
inline restoreVoters() {
  d_step { mayChangeVoters(n) && voters[n] != ALL && isMajority(ALL, where(answers, n)) -> beginVoterChange(ALL) }
}

/* Rule O2 */
inline serveUnleased() {
  d_step {
    mayChange(n) && voters[n] == only(n) && oldVoters[n] == 0 && serves[n] && !unleased[n] ->
    printf("%d serves unleased\n", n);
    unleased[n] = true
  }
}

inline restartDaemon(v) {
  follow(v, term[v]);
  if :: offer == v + 1 -> offer = 0; offerTerm = 0 :: else fi
}

inline reboot(v) {
  restartDaemon(v); hasBooted[v] = v < NODES; unleased[v] = false; serves[v] = false
}

/*
 * Rule P4. The node forgets the terms in which it has voted since it stored its cluster state, and then hears the other
 * voters. No rule can make up for a forgotten cluster state.
 */
inline rollBack() {
  d_step {
    term[n] > stateTerm[n] ->
    printf("%d is rolled back\n", n);
    term[n] = stateTerm[n]; reboot(n);
#ifndef NO_ROLLBACK_RULE
    if :: term[a] > term[n] -> term[n] = term[a] :: else fi;
    if :: term[b] > term[n] -> term[n] = term[b] :: else fi
#endif
  }
}

/*
 * Rule P3. The operator tells the truth, so every node outside the set is off, and boots before its next step. The
 * node's clock may be wrong, so `ticks` need not follow the order of the forces.
 */
inline force(set, ticks) {
  d_step {
    forces < FORCES && every(set, isHeard, n) && (!isQuorum(n, set) || !mayCampaign(n)) ->
    printf("the operator forces the set %d on %d\n", set, n);
    if :: has(set, a) && term[a] > term[n] -> term[n] = term[a] :: else fi;
    if :: has(set, b) && term[b] > term[n] -> term[n] = term[b] :: else fi;
    forces++; term[n] = forcedTerm(n, term[n], ticks); follow(n, term[n]);
    stateTerm[n] = term[n]; revision[n] = 0; voters[n] = set; oldVoters[n] = 0; hasBooted[n] = false;
    if :: has(set, a) -> follow(a, term[n]); copyStateTo(a) :: else -> reboot(a) fi;
    if :: has(set, b) -> follow(b, term[n]); copyStateTo(b) :: else -> reboot(b) fi
  }
}

/* The second property: unless votes are lent, any two voters are a quorum by the newer of their states. */
inline checkMajority(v) {
  d_step { forces == 0 && !isLent && version(v) <= version(n) && !isQuorum(n, only(n) | only(v)) -> assert(false) }
}

active [NODES] proctype node() {
  byte n = _pid, a = (_pid + 1) % VOTERS, b = (_pid + 2) % VOTERS;
end:
  do
  :: append(a)
  :: append(b)
  :: commit()
  :: restoreVoters()
  :: finishVoterChange()
  :: force(only(n) | only(a), 1)
  :: force(only(n) | only(b), 1)
#if defined(FORCED_MINORITY) || defined(TWO_FORCES)
  :: force(only(n), 1)
#endif
#ifdef TWO_FORCES
  :: force(only(n), 2)
  :: campaign()
  :: collectVote(a)
  :: collectVote(b)
  :: win()
  :: hearTerm(a)
  :: hearTerm(b)
  :: checkHistory(a)
  :: checkHistory(b)
#else
  :: elect(only(n))
  :: elect(only(n) | only(a))
  :: elect(only(n) | only(b))
  :: grant(n)
  :: grant(a)
  :: grant(b)
  :: move(n)
  :: move(a)
  :: move(b)
  :: offerRole(a)
  :: offerRole(b)
  :: takeRole()
  :: borrowVotes()
  :: serveUnleased()
  :: d_step { unleased[n] -> printf("%d returns to leases\n", n); unleased[n] = false }
  :: d_step { serves[n] && !unleased[n] -> printf("the lease of %d ends\n", n); serves[n] = false }
  :: d_step { printf("%d boots\n", n); reboot(n) }
  :: rollBack()
#ifndef ONLY_SAFETY
  :: checkMajority(a)
  :: checkMajority(b)
#endif
#endif
  :: d_step { printf("batond on %d restarts\n", n); restartDaemon(n) }
#ifdef ARBITER
  /* Rule A1 */
  :: d_step {
       version(2) > version(n) && term[2] >= term[n] ->
       printf("%d adopts the state of the arbiter\n", n);
       follow(n, term[2]); stateTerm[n] = stateTerm[2]; revision[n] = revision[2];
       voters[n] = voters[2]; oldVoters[n] = oldVoters[2]; owner[n] = owner[2]
     }
#endif
  od
}
