/* A replica skips records whose pages it does not hold (docs/decisions/0135): two pages of one file.

   Record 1 changes page 0. Record 2 makes it all-visible, which leaves its LSN as it is; or it also prunes, as
   since PostgreSQL 19, and is marked in the same way (-DPRUNES). Record 3 changes both pages: at once, as a B-tree split does,
   or one after the other, as a heap update (-DHALVES) or a downlink (-DDOWNLINK) does. Record 4 changes page 1.
   A page's version is the last record in it. Storage has every version, and answers without waiting for the replica.
   A page is read at its own mark, or at the other's if that is later: they may share a mark, or a request.

   Beside the replay run a query, PostgreSQL's writer of buffers, and the agent's evictor and read point. The query reads twice; or once,
   beside the agent's HoleFiller (-DFILLER) or a reader without a buffer (-DUNBUFFERED). The replay may pause for ever between records,
   and everybody else must still end.

   Each -DBREAK_ switch removes one rule, and Spin must then find a violation. */
#define RECORDS 4
#define VISIBLE 2
#define BOTH 3
#define VERSION(p, lsn) (p == 0 -> (lsn > 3 -> 3 : lsn) : (lsn < 3 -> 0 : lsn))
#ifdef PRUNES
#define PAGE_LSN(version) version
#else
#define PAGE_LSN(version) (version == VISIBLE -> 1 : version)
#endif
#define HOLE 9
#define NONE 9      /* in no buffer */
#define READING 8   /* in the buffer mapping, and being read */
#ifdef BREAK_READ_POINT
#define READ_AT(p) point
#else
#define READ_AT(p) (mark[p] > point -> mark[p] : point)
#endif
#define FETCH(p, got) if :: got = VERSION(p, READ_AT(p)) :: atomic { mark[1 - p] > mark[p] -> got = VERSION(p, READ_AT(1 - p)) } fi
#if defined(FILLER) || defined(UNBUFFERED)
#define READS 1
#else
#define READS 2
#endif
#define ANY(p) if :: p = 0 :: p = 1 fi

byte file[2] = HOLE;
byte buffer[2] = NONE;
bit dirty[2];
byte pins[2];
byte mark[2];
byte punched;       /* evictions so far; there is one at most */
byte point;         /* the read point */
byte replayed;
byte current;       /* the record that the replay has begun */
bit file_lock;
bit mapping_lock;   /* held by the replay; everybody else changes the mapping in one step */

inline lock_file() { atomic { !file_lock -> file_lock = 1 } }

/* pgshim's read. The page may also not be kept, for want of space. */
inline read(p, got, checks_mark)
{
    atomic { got = file[p]; was_punched = punched; was_marked = mark[p] }
    if
    :: got == HOLE ->
        FETCH(p, got);
        lock_file();
        if
        :: file[p] != HOLE -> got = file[p]
        :: file[p] == HOLE && punched == was_punched && (mark[p] == was_marked || !checks_mark) -> file[p] = got
        :: file[p] == HOLE
        fi;
        file_lock = 0
    :: else
    fi;
    atomic { was_punched = 0; was_marked = 0 }
}

inline pin(p)
{
    if
    :: atomic { buffer[p] == NONE && !mapping_lock -> buffer[p] = READING; pins[p]++ }
        read(p, page, true);
        atomic { buffer[p] = page; page = 0 }
    :: atomic { buffer[p] < READING -> pins[p]++ }
    fi
}

/* Redo finds the page as the record before left it, or already has this one and leaves it alone. */
inline apply(p, always_dirty)
{
    assert(buffer[p] == VERSION(p, replayed) || buffer[p] == current);
    dirty[p] = dirty[p] || always_dirty || buffer[p] != current;
    buffer[p] = current;
    pins[p]--
}

inline try_skip(first, last)
{
#ifndef BREAK_FILE_LOCK
    lock_file();
#endif
    skipped = file[first] == HOLE && file[last] == HOLE;
#ifndef BREAK_MAPPING_LOCK
    mapping_lock = 1;
#endif
#ifndef BREAK_LOOKUP
    skipped = skipped && buffer[first] == NONE && buffer[last] == NONE;
#endif
    if :: skipped -> mark[first] = current; mark[last] = current :: else fi;
    mapping_lock = 0;
#ifndef BREAK_FILE_LOCK
    file_lock = 0
#endif
}

inline replay_page(p, always_dirty) { pin(p); atomic { apply(p, always_dirty) } }

inline one_page(p, always_dirty)
{
    try_skip(p, p);
    if :: !skipped -> replay_page(p, always_dirty) :: else fi
}

active proctype replay()
{
    byte page, was_punched, was_marked;
    bit skipped;
    do
    :: current < RECORDS ->
        current++;
        if
        :: current == 1 -> one_page(0, false)
        :: current == VISIBLE ->
#ifndef BREAK_VISIBLE
            mark[0] = current;
#endif
            one_page(0, false)
        :: current == BOTH ->
#if defined(BREAK_DIRTY)
            one_page(1, false);
            one_page(0, false)
#elif defined(HALVES) || defined(BREAK_WHOLE)
            one_page(1, false);
            one_page(0, true)
#elif defined(DOWNLINK)
            replay_page(0, false);
            one_page(1, false)
#else
            try_skip(0, 1);
            if :: !skipped -> pin(0); pin(1); atomic { apply(0, false); apply(1, false) } :: else fi
#endif
        :: current == 4 -> one_page(1, false)
        fi;
        atomic { replayed = current; skipped = 0 }
    :: break
    od
}

/* A query sees all that was replayed, nothing that the replay has not begun, and no page older than one that it has seen. */
active proctype query()
{
    byte p, page, was_punched, was_marked, least, reads;
    do
    :: reads < READS ->
        atomic { ANY(p); least = (replayed > least -> replayed : least); reads++ }
        pin(p);
        atomic
        {
            assert(buffer[p] >= VERSION(p, least) && buffer[p] <= current);
#if !defined(HALVES) && !defined(DOWNLINK)
            least = (buffer[p] > least -> buffer[p] : least);
#endif
            pins[p]--;
            p = 0
        }
    :: else -> break
    od
}

#ifdef UNBUFFERED
/* pg_read_binary_file, or a program that PostgreSQL has started. What it leaves in the file is for the others to judge. */
active proctype unbuffered()
{
    byte p, page, was_punched, was_marked;
    ANY(p);
#ifdef BREAK_STORE
    read(p, page, false)
#else
    read(p, page, true)
#endif
}
#endif

#ifdef FILLER
active proctype filler()
{
    byte p, page, was_punched, was_marked;
    atomic { ANY(p); was_punched = punched; was_marked = mark[p] }
    FETCH(p, page);
    lock_file();
    if
#ifdef BREAK_FILLER
    :: file[p] == HOLE && punched == was_punched -> file[p] = page
#else
    :: file[p] == HOLE && punched == was_punched && mark[p] == was_marked -> file[p] = page
#endif
    :: else
    fi;
    file_lock = 0
}
#endif

#define WRITE(p) atomic { dirty[p] && !file_lock -> file[p] = buffer[p]; dirty[p] = 0 }
#define DROP(p) atomic { buffer[p] < READING && !dirty[p] && pins[p] == 0 && !mapping_lock -> buffer[p] = NONE }
#define EVICT(p) atomic { punched == 0 && !file_lock && file[p] != HOLE && PAGE_LSN(file[p]) <= point -> file[p] = HOLE; punched++ }

active proctype background()
{
end:
    do
    :: WRITE(0) :: WRITE(1)
    :: DROP(0) :: DROP(1)
    :: EVICT(0) :: EVICT(1)
    :: atomic { point < replayed -> point++ }
    od
}
