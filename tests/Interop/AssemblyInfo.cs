using System.Runtime.Versioning;

// Test classes can run in parallel: each has its own processes, ports and directories, and spends most of its time waiting.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]

[assembly: SupportedOSPlatform("linux")]
