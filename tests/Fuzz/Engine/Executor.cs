using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>Runs inputs, and collects the findings of all threads.</summary>
internal static class Executor
{
    /// <summary>A limit on CPU time, because a worker may get only a small share of a core.</summary>
    private static readonly TimeSpan CpuTimeMax = TimeSpan.FromSeconds(2);

    private static readonly ConcurrentQueue<Finding> s_findings = new();

    /// <summary>Reports the exceptions that always mean a defect, even if the product catches them.</summary>
    public static void WatchExceptions() => AppDomain.CurrentDomain.FirstChanceException += static (_, thrown) =>
    {
        if (thrown.Exception is not (NullReferenceException or IndexOutOfRangeException or InvalidCastException or KeyNotFoundException
            or DivideByZeroException or OutOfMemoryException or UnreachableException or SecurityException)) return;
        // An exception that is thrown again already has the frames of its origin.
        if (thrown.Exception.StackTrace?.Contains('\n', StringComparison.Ordinal) == true) return;
        Report(Finding.FromTrace($"{thrown.Exception.GetType()}: {thrown.Exception.Message}\n{new StackTrace(fNeedFileInfo: true)}"));
    };

    /// <summary>Attributes a finding to the input that is running. Thread safe.</summary>
    public static void Report(Finding finding) => s_findings.Enqueue(finding);

    public static IReadOnlyList<Finding> Run(FuzzTarget target, byte[] input)
    {
        TimeSpan start = Environment.CpuUsage.TotalTime;
        try
        {
            target.Run(input);
        }
        catch (Exception ex)
        {
            Report(Finding.FromTrace(ex.ToString()));
        }

        TimeSpan used = Environment.CpuUsage.TotalTime - start;
        if (used > CpuTimeMax) Report(new Finding($"slow input of {target.Name}", $"It took {used} of CPU time.") { IsSlow = true });
        if (s_findings.IsEmpty) return [];
        var findings = new List<Finding>();
        while (s_findings.TryDequeue(out Finding? finding)) findings.Add(finding);
        return [.. findings.DistinctBy(static finding => finding.Title)];
    }

    /// <summary>Runs an input on a new state, and returns whether it causes the finding.</summary>
    public static bool Reproduces(FuzzTarget target, byte[] input, Finding finding)
    {
        target.Reset();
        target.Prepare();
        return Run(target, input).Any(other => other.Title == finding.Title);
    }
}
