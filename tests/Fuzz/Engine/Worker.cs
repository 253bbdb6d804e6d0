using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Consul.Fast.Fuzz.Instrumentation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>The process that runs inputs on the instrumented copy. It fuzzes the targets in turns.</summary>
internal sealed unsafe class Worker(string folder, ProbeTable probes, WorkerStatus status)
{
    public const string Command = "worker";

    /// <summary>The CPU time after which a worker ends, and a new process without its leftover tasks and memory continues.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(20);

    private Span<byte> Counters => new(SharpFuzz.Common.Trace.SharedMem, probes.Count);

    public static int Run(string folder, string[] targets)
    {
        Sandbox.Enter();
        ProbeTable probes = ProbeTable.Load(AppContext.BaseDirectory);
        SharpFuzz.Common.Trace.SharedMem = (byte*)NativeMemory.AllocZeroed((nuint)probes.Count);
        Executor.WatchExceptions();
        using var status = new WorkerStatus(folder);
        new Worker(folder, probes, status).TakeTurns(targets);
        return 0;
    }

    /// <remarks>Not inlined, because no code of the product may run before the probes have their counters.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void TakeTurns(string[] names)
    {
        Random.Shared.Shuffle(names);
        (FuzzTarget Target, Corpus Corpus)[] all = [.. names.Select(TargetList.Find).Select(static each => (each, new Corpus(each)))];
        while (Environment.CpuUsage.TotalTime < Lifetime)
        {
            foreach ((FuzzTarget target, Corpus corpus) in all) TakeTurn(target, corpus);
        }
    }

    private void TakeTurn(FuzzTarget target, Corpus corpus)
    {
        using var coverage = new CoverageMap(target.Name, probes.Count);
        corpus.Refresh();
        corpus.Mutator.Words =
            [.. probes.Methods.Where(method => coverage.Blocks[method.First] != 0).SelectMany(static method => method.Literals).Distinct()];
        int position = Array.IndexOf(TargetList.Names, target.Name);
        TimeSpan end = Environment.CpuUsage.TotalTime + target.Turn;
        foreach (byte[] input in Corpus.Dequeue(target.Name, folder).Concat(corpus.Mutator.Generate()))
        {
            status.Begin(position, input);
            target.Prepare();
            Counters.Clear();
            IReadOnlyList<Finding> findings = Executor.Run(target, input);
            if (coverage.Add(Counters, target.IsDeterministic) && findings.Count == 0) corpus.Add(input);
            if (findings.Count > 0) Save(target, input, findings);
            if (Environment.CpuUsage.TotalTime > end) break;
        }

        target.Reset();
    }

    private static void Save(FuzzTarget target, byte[] input, IReadOnlyList<Finding> findings)
    {
        byte[] history = target.History ?? input;
        foreach (Finding finding in findings.Where(static finding => !finding.IsSaved))
        {
            if (Executor.Reproduces(target, input, finding)) finding.Save(target.Name, input);
            else if (!finding.IsSlow) finding.Save(target.Name, history);
        }

        // The input may have left a state in which all later inputs fail.
        target.Reset();
    }
}
