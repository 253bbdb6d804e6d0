using System.Runtime.Versioning;

// Labs mostly wait, each in a network of its own: all classes run side by side.
[assembly: CollectionBehavior(MaxParallelThreads = 5)]

[assembly: SupportedOSPlatform("linux")]
