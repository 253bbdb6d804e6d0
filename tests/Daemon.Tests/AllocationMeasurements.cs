namespace Consul.Fast.Daemon.Tests;

/// <summary>
/// The classes that measure <see cref="Allocations"/> run alone, after all others. They need optimized code, and the runtime optimizes
/// nothing while other tests keep compiling new methods.
/// </summary>
[CollectionDefinition(nameof(Allocations), DisableParallelization = true)]
public sealed class AllocationMeasurements;
