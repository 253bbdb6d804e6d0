// Many tests wait for real timeouts, so one test per core would leave the cores idle.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
