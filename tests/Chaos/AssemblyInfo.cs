using System.Runtime.Versioning;

// Lab tests mostly wait, and each has its own network, so all test classes run in parallel.
[assembly: Xunit.v3.Parallelization(MaxThreads = 5)]

[assembly: SupportedOSPlatform("linux")]
