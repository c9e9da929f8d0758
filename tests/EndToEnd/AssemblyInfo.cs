// Tests mostly wait for Kubernetes. More than three at once would only compete for two cores.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.Collections, MaxThreads = 3)]
[assembly: TestCollectionOrderer(typeof(Redoubt.EndToEnd.LongestFirst))]

// Its tests start whole clusters.
[assembly: Full]
