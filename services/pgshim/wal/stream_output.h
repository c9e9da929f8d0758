/* What pgoutput sends to a change stream. */
#ifndef PGSHIM_STREAM_OUTPUT_H
#define PGSHIM_STREAM_OUTPUT_H

#pragma GCC visibility push(hidden)

/* Before main(), after wal_start. It has an effect only in a stream's decoder. */
void stream_output_start(void);

#pragma GCC visibility pop

#endif
