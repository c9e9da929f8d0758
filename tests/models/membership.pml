/* Membership by configuration (docs/decisions/0115): one protection group, one record, one replaced disk.

   Disks 0 to V-1 are the members of generation 1. Disk V replaces disk 0, which is lost (-DLOST) or keeps running.
   Generation 2 is joint. Generation 3 has the new set, or the old one if the issuer gives up.
   Writer 1 serves; writer 2 opens the volume. A snapshot counts like writer 1, so it needs no process of its own.
   A call is one step, and its answer grows stale afterwards. A call that is never made is a partition.

   Each -DBREAK_ switch removes one rule, and Spin must then find a violation.
   No switch mixes generations: that loses a commit only across two changes, and the model has one. */
#ifndef V
#define V 3
#endif
#define VW (V / 2 + 1)
#define BLOCKING (V - VW + 1)
#define OLD ((1 << V) - 1)
#define NEW (OLD - 1 + (1 << V))
#define BIT(p) (1 << (p))
#define SIZE(m) (((m) & 1) + ((m) >> 1 & 1) + ((m) >> 2 & 1) + ((m) >> 3 & 1) + ((m) >> 4 & 1))
#define MEMBERS(g) (g == 3 && forward -> NEW : OLD)
#ifdef BREAK_JOINT
#define AT_LEAST(n, g, m) (SIZE((m) & (g == 2 -> NEW : MEMBERS(g))) >= n)
#else
#define AT_LEAST(n, g, m) (SIZE((m) & MEMBERS(g)) >= n && (g != 2 || SIZE((m) & NEW) >= n))
#endif
#define VOTES(p) (up[p] && ((MEMBERS(generation[p]) & BIT(p)) != 0 || (generation[p] == 2 && joined)))
#if V == 3
#define ANY(p) if :: p = 0 :: p = 1 :: p = 2 :: p = 3 fi
#else
#define ANY(p) if :: p = 0 :: p = 1 :: p = 2 :: p = 3 :: p = 4 fi
#endif

byte generation[V + 1] = 1;
byte epoch[V + 1] = 1;   /* obeyed */
byte cut[V + 1] = 1;     /* epoch of the newest truncation */
bit has[V + 1];          /* the record of writer 1 */
bit up[V + 1] = 1;
byte issued = 1;
bit forward;             /* generation 3 has the new set */
bit joined;              /* disk V has caught up with generation 2 */
bit keep;                /* the truncation of writer 2 keeps the record */
bit durable;             /* writer 1 has acknowledged the record */
bit opened;              /* writer 2 serves */

/* Counts the answer of disk p: votes of one generation only. */
inline count(known, votes, p) {
  if
  :: generation[p] > known -> known = generation[p]; votes = (VOTES(p) -> BIT(p) : 0)
  :: generation[p] == known && VOTES(p) -> votes = votes | BIT(p)
  :: else
  fi
}

#ifdef LEASE
/* Confirmations that are all newer than the recovery must not renew the lease. */
proctype writer1() {
  byte p, votes, known = 1;
end: do
  :: atomic {
       opened -> ANY(p);
       if :: up[p] && epoch[p] == 1 -> count(known, votes, p) :: else fi;
       p = 0;
       assert(!AT_LEAST(BLOCKING, known, votes))
     }
  od
}
#else
proctype writer1() {
  byte p, votes, known = 1;
end: do
  :: atomic {
       !durable -> ANY(p);
       if
       :: VOTES(p) && epoch[p] == 1 && cut[p] == 1 -> has[p] = 1; if :: count(known, votes, p) :: skip fi
       :: else
       fi;
       p = 0;
       if :: AT_LEAST(VW, known, votes) -> durable = 1; votes = 0; known = 0 :: else fi;
       assert(!(durable && opened && !keep))
     }
  od
}
#endif

proctype writer2() {
  byte p, votes, holders, known = 1;
end_grant: do
  :: atomic {
       !AT_LEAST(VW, known, votes) -> ANY(p);
       if
       :: VOTES(p) && epoch[p] == 1 ->
          epoch[p] = 2; count(known, votes, p); holders = (holders | (has[p] -> BIT(p) : 0)) & votes
       :: else
       fi;
       p = 0
     }
  :: atomic { AT_LEAST(VW, known, votes) -> keep = (holders != 0); votes = 0; holders = 0; break }
  od;
end_cut: do
  :: atomic {
       !AT_LEAST(VW, known, votes) -> ANY(p);
       if
       :: VOTES(p) && generation[p] == known ->
          epoch[p] = 2; cut[p] = 2; has[p] = has[p] && keep;
          if :: has[p] == keep -> votes = votes | BIT(p) :: else fi
       :: else
       fi;
       p = 0
     }
  :: atomic { AT_LEAST(VW, known, votes) -> opened = 1; assert(!(durable && !keep)); break }
  od
}

proctype gossip() {
  byte p, q;
end: do
  :: atomic { ANY(p); if :: up[p] && generation[p] < issued -> generation[p] = issued :: up[p] && generation[p] == 1 && issued > 1 -> generation[p] = 2 :: else fi; p = 0 }
  :: atomic {
       ANY(p); ANY(q);
       if
       :: up[p] && up[q] && cut[q] > cut[p] && cut[q] >= epoch[p] -> epoch[p] = cut[q]; cut[p] = cut[q]; has[p] = has[p] && keep
       :: up[p] && up[q] && has[q] && epoch[p] == cut[p] && cut[p] >= cut[q] && (cut[p] == 1 || keep) -> has[p] = 1
       :: else
       fi;
       p = 0; q = 0
     }
  od
}

/* The new disk asks a blocking set of the other members that have stored generation 2, then catches up with them. */
proctype newcomer() {
  byte p, asked, promised, truncated;
  bit target;
#ifdef BREAK_JOIN
  joined = 1;
#endif
end_ask: do
  :: atomic {
       generation[V] == 2 && SIZE(asked) < BLOCKING -> ANY(p);
       if
#ifdef BREAK_FENCE
       :: p != 0 && p != V && up[p] ->
#else
       :: p != 0 && p != V && up[p] && generation[p] == 2 ->
#endif
          asked = asked | BIT(p); target = target || has[p];
          promised = (epoch[p] > promised -> epoch[p] : promised); truncated = (cut[p] > truncated -> cut[p] : truncated)
       :: else
       fi;
       p = 0
     }
  :: atomic {
       generation[V] == 2 && SIZE(asked) >= BLOCKING && cut[V] >= truncated && (has[V] || !target || (cut[V] == 2 && !keep)) ->
       epoch[V] = (promised > epoch[V] -> promised : epoch[V]); joined = 1; break
     }
  od
}

#if V == 3
#define STORED ((generation[0] > 1 || !up[0]) + (generation[1] > 1) + (generation[2] > 1))
#else
#define STORED ((generation[0] > 1 || !up[0]) + (generation[1] > 1) + (generation[2] > 1) + (generation[3] > 1))
#endif

proctype issuer() {
  atomic {
#ifdef LOST
    up[0] = 0;
#endif
    up[V] = 1
  }
  issued = 2;
  if
#ifdef BREAK_STORED
  :: atomic { joined -> forward = 1; issued = 3 }
#else
  :: atomic { joined && STORED >= VW -> forward = 1; issued = 3 }
#endif
  :: issued = 3
  fi
}

init { atomic { up[V] = 0; run writer1(); run writer2(); run gossip(); run newcomer(); run issuer() } }
