using System.Runtime.Versioning;

// Each class has agents, ports and folders of its own, and most of its time it waits for them.
[assembly: CollectionBehavior(MaxParallelThreads = 5)]

[assembly: SupportedOSPlatform("linux")]
