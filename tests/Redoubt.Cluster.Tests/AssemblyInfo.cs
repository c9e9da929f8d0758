// A cluster is up to seven processes and PostgreSQL, and its test mostly waits: three at a time.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]

// Its tests start whole clusters.
[assembly: Full]
