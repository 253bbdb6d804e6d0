using System.Runtime.Versioning;

// Test classes can run in parallel: each has its own agents, ports and directories, and spends most of its time waiting.
[assembly: Xunit.v3.Parallelization(MaxThreads = 5)]

[assembly: SupportedOSPlatform("linux")]
