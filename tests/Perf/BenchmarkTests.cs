using System.Reflection;
using System.Text.Json;
using BenchmarkDotNet.Attributes;
using Consul.Fast.Perf.Micro;

namespace Consul.Fast.Perf.Tests;

/// <summary>
/// Runs every benchmark to keep it working, and checks that it allocates no more than its entry in <c>perf/baselines</c>. Allocations are
/// the same on every machine, so they are enforced; timings are not.
/// </summary>
public sealed class BenchmarkTests
{
    private const int Warmup = 200;
    private const int Runs = 1_000;
    private const int QuickWarmup = 10;
    private const int QuickRuns = 100;
    private const double Tolerance = 1.1;

    /// <summary>Allows for a GC of a table's cache, or a buffer resize, during the measurement.</summary>
    private const int Slack = 2;

    public static TheoryData<string, string> Benchmarks()
    {
        var all = new TheoryData<string, string>();
        foreach (MethodInfo method in typeof(MsgPackBenchmarks).Assembly.GetTypes().SelectMany(type => type.GetMethods()))
        {
            if (method.GetCustomAttribute<BenchmarkAttribute>() is not null) all.Add(method.DeclaringType!.Name, method.Name);
        }

        return all;
    }

    [Theory]
    [MemberData(nameof(Benchmarks))]
    public void Benchmark_stays_within_its_allocation_baseline(string type, string name)
    {
        Type benchmarks = typeof(MsgPackBenchmarks).Assembly.GetTypes().Single(candidate => candidate.Name == type);
        object instance = Activator.CreateInstance(benchmarks)!;
        SetSmallest(instance);
        Call<GlobalSetupAttribute>(instance);
        bool hasBaseline = Baseline().TryGetValue($"{type}.{name}", out long allowed);
        double limit = (allowed * Tolerance) + Slack;
        long bytes = Measure(instance, benchmarks.GetMethod(name)!, limit);
        Call<GlobalCleanupAttribute>(instance);
        Assert.True(hasBaseline, $"perf/baselines has no entry {type}.{name}; it measures {bytes}");
        Assert.True(bytes <= limit, $"{type}.{name} allocates {bytes} bytes, allowed are {allowed}");
    }

    [Fact]
    public void Baselines_name_only_benchmarks_that_exist() =>
        Assert.Empty(Baseline().Keys.Except(Benchmarks().Select(entry => $"{entry.Data.Item1}.{entry.Data.Item2}")));

    /// <summary>
    /// Returns the bytes per operation. Unoptimized code and empty pools allocate more, so a quick measurement above the limit is followed
    /// by a long one.
    /// </summary>
    private static long Measure(object instance, MethodInfo method, double limit)
    {
        int operations = method.GetCustomAttribute<BenchmarkAttribute>()!.OperationsPerInvoke;
        Action run = method.ReturnType == typeof(int)
            ? Ignore(method.CreateDelegate<Func<int>>(instance))
            : Ignore(method.CreateDelegate<Func<ulong>>(instance));
        Repeat(run, QuickWarmup);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Repeat(run, QuickRuns);
        long quick = (GC.GetAllocatedBytesForCurrentThread() - before) / QuickRuns / operations;
        if (quick <= limit) return quick;

        Repeat(run, Warmup);
        return Allocations.Least(() => Repeat(run, Runs)) / Runs / operations;
    }

    private static void Repeat(Action run, int times)
    {
        for (int i = 0; i < times; i++) run();
    }

    private static Action Ignore<T>(Func<T> function) => () => function();

    private static void SetSmallest(object instance)
    {
        foreach (PropertyInfo property in instance.GetType().GetProperties())
        {
            if (property.GetCustomAttribute<ParamsAttribute>() is { } values) property.SetValue(instance, values.Values[0]);
        }
    }

    private static void Call<TAttribute>(object instance)
        where TAttribute : Attribute
    {
        foreach (MethodInfo method in instance.GetType().GetMethods())
        {
            if (method.GetCustomAttribute<TAttribute>() is not null) method.Invoke(instance, null);
        }
    }

    private static Dictionary<string, long> Baseline() => JsonSerializer.Deserialize<Dictionary<string, long>>(
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "baselines", "allocated-bytes.json")))!;
}
