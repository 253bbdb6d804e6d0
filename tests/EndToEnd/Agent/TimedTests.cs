namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The collection for timing-sensitive test classes. Each runs alone, after the other tests.</summary>
[CollectionDefinition(nameof(TimedTests), DisableParallelization = true)]
public sealed class TimedTests;
