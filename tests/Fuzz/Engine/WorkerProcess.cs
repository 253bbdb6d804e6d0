using System.Diagnostics;
using Consul.Fast.Fuzz.Instrumentation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>The supervisor's view of one <see cref="Worker"/>.</summary>
internal sealed class WorkerProcess : IDisposable
{
    /// <summary>The CPU time without a new execution after which the worker is in an endless loop.</summary>
    private static readonly TimeSpan HangCpuTime = TimeSpan.FromMinutes(2);

    /// <summary>The real time without a new execution after which the worker is deadlocked, even on a busy machine.</summary>
    private static readonly TimeSpan HangTime = TimeSpan.FromMinutes(30);

    private readonly WorkerStatus _status;
    private readonly Process _process;
    private readonly Task<string> _errors;
    private readonly long[] _counted = new long[TargetList.Names.Length];
    private readonly Stopwatch _sinceProgress = Stopwatch.StartNew();
    private TimeSpan _cpuTime;
    private TimeSpan _cpuTimeAtProgress;

    public WorkerProcess(int number, IEnumerable<string> targets)
    {
        string folder = Workspace.Clear(Path.Combine(Workspace.Run, $"worker-{number}"));
        _status = new WorkerStatus(folder);
        _process = Sandbox.Start(Workspace.Build, Workspace.Folder(folder, "tmp"), [Worker.Command, folder, string.Join(',', targets)]);
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Counts the worker's progress, and saves a crash or a hang. Returns false if the worker must be replaced.</summary>
    /// <exception cref="InvalidOperationException">The worker failed before its first input.</exception>
    public async Task<bool> CheckAsync(Totals totals)
    {
        Count(totals);
        Finding finding;
        if (_process.HasExited)
        {
            if (_process.ExitCode == 0) return false;
            if (_counted.Sum() == 0) throw new InvalidOperationException($"a worker could not start: {await _errors}");
            finding = Finding.FromTrace($"The worker exited with code {_process.ExitCode}.\n{await _errors}");
        }
        else if (_cpuTime - _cpuTimeAtProgress > HangCpuTime || _sinceProgress.Elapsed > HangTime)
        {
            finding = new Finding($"hang in {_status.Target}", $"The input has used {_cpuTime - _cpuTimeAtProgress} of CPU time.");
        }
        else
        {
            return true;
        }

        if (!finding.IsSaved) finding.Save(_status.Target, _status.Input);
        return false;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _status.Dispose();
    }

    private void Count(Totals totals)
    {
        TimeSpan cpuTime = ReadCpuTime();
        totals.CpuTime += cpuTime - _cpuTime;
        _cpuTime = cpuTime;
        long[] executions = _status.Executions.ToArray();
        if (executions.SequenceEqual(_counted)) return;
        foreach ((int i, string target) in TargetList.Names.Index())
            totals.Executions[target] = totals.Executions.GetValueOrDefault(target) + executions[i] - _counted[i];
        executions.CopyTo(_counted, 0);
        _cpuTimeAtProgress = cpuTime;
        _sinceProgress.Restart();
    }

    private TimeSpan ReadCpuTime()
    {
        try
        {
            return _process.TotalProcessorTime;
        }
        catch (Exception ex) when (ex is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // The process has ended.
            return _cpuTime;
        }
    }
}
