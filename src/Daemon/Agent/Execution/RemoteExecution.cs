using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>
/// Runs <c>consul exec</c> jobs from anywhere in the datacenter on this agent. Disposing it stops all running jobs. Thread safe.
/// </summary>
internal sealed class RemoteExecution(
    string datacenter, string node, RpcServices services, TokenStore tokens, ScriptLauncher scripts, ILogger logger) : IAsyncDisposable
{
    /// <summary>The exit code that reports an agent-side error to the sender.</summary>
    private const int AgentErrorCode = 255;

    private readonly Lock _gate = new();
    private readonly HashSet<Task> _running = [];
    private readonly WorkQueue _files = new("exec-scripts");
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts the job for an event and returns immediately.</summary>
    public void Take(ConsulEventPayload fired)
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested) return;
            Task running = Task.Run(() => RunAsync(fired));
            _running.Add(running);
            running.ContinueWith(Forget, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task[] running;
        lock (_gate)
        {
            if (_stop.IsCancellationRequested) return;
            _stop.Cancel();
            running = [.. _running];
        }

        await Task.WhenAll(running).ConfigureAwait(false);
        _stop.Dispose();
    }

    private void Forget(Task ended)
    {
        lock (_gate) _running.Remove(ended);
    }

    private async Task RunAsync(ConsulEventPayload fired)
    {
        try
        {
            ExecutionLog.Received(logger, fired.Id);
            if (ExecutionEvent.Decode(fired.Payload, out string error) is not { } order)
            {
                ExecutionLog.UndecodableOrder(logger, error);
                return;
            }

            var own = new ExecutionKeys(services, datacenter, node, tokens.Agent, order);
            if (await ReadJobAsync(own).ConfigureAwait(false) is not { } job) return;
            if (await own.WriteAsync(ExecutionKeys.Acknowledgement, [], _stop.Token).ConfigureAwait(false) is { } rejection)
            {
                ExecutionLog.NotAcknowledged(logger, rejection);
                return;
            }

            if (await ExecuteAsync(job, own).ConfigureAwait(false) is { } code) await WriteExitAsync(own, code).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The agent is shutting down, which stops the command; the sender receives no more keep-alives.
        }
        catch (Exception ex)
        {
            ExecutionLog.Broken(logger, ex, fired.Id);
        }
    }

    private async Task<ExecutionJob?> ReadJobAsync(ExecutionKeys own)
    {
        // Try a stale read first, so that thousands of agents do not all query the leader. A follower may not have the job yet.
        RpcResult<KvRow?> read = await own.ReadJobAsync(stale: true, _stop.Token).ConfigureAwait(false);
        if (read is { Error: null, Value: null })
        {
            ExecutionLog.QueryingLeader(logger);
            read = await own.ReadJobAsync(stale: false, _stop.Token).ConfigureAwait(false);
        }

        if (read.Error is not null)
        {
            ExecutionLog.JobUnreadable(logger, read.Error);
            return null;
        }

        if (read.Value is not { } entry)
        {
            ExecutionLog.JobMissing(logger);
            return null;
        }

        ExecutionJob? job = ExecutionJob.Decode(entry.ToEntry().Value, out string error);
        if (job is null) ExecutionLog.UndecodableJob(logger, error);
        return job;
    }

    /// <summary>Runs the job and returns its exit code, or null if an exit code has already been sent.</summary>
    private async Task<int?> ExecuteAsync(ExecutionJob job, ExecutionKeys own)
    {
        TemporaryScript? file = null;
        try
        {
            if (job.Script.Length > 0) file = await _files.RunAsync(() => TemporaryScript.Create("rexec", job.Script));
            string script = file?.Path ?? job.Command;
            ExecutionLog.Executing(logger, job.Args.Count > 0 ? string.Join(' ', job.Args) : script);
            return await ExecuteAsync(
                job.Args.Count > 0 ? job.Args : PlatformShell.Command(script, Environment.GetEnvironmentVariable("SHELL")),
                GoDuration.ToTimeSpan(job.WaitNs), own).ConfigureAwait(false);
        }
        catch (Exception ex) when (file is null && ex is IOException or UnauthorizedAccessException)
        {
            ExecutionLog.NoScriptFile(logger, ex.Message);
            return AgentErrorCode;
        }
        finally
        {
            if (file is not null) await _files.RunAsync(file.Dispose);
        }
    }

    private async Task<int?> ExecuteAsync(IReadOnlyList<string> args, TimeSpan wait, ExecutionKeys own)
    {
        using IDisposable slot = await scripts.AcquireSlotAsync(_stop.Token).ConfigureAwait(false);
        (ChildProcess? started, string error) = await scripts.StartAsync(
            new ScriptCommand(args), problem => ExecutionLog.NotEnded(logger, problem), _stop.Token).ConfigureAwait(false);
        if (started is null)
        {
            ExecutionLog.NotStarted(logger, error);
            return AgentErrorCode;
        }

        using ChildProcess child = started;
        int pieces = 0;
        var output = new ExecutionOutput(wait, async piece =>
        {
            string name = $"{ExecutionKeys.Output}/{(pieces++).ToString("x5", CultureInfo.InvariantCulture)}";
            if (await own.WriteAsync(name, piece, _stop.Token).ConfigureAwait(false) is not { } rejection) return true;
            ExecutionLog.OutputNotWritten(logger, rejection);
            await WriteExitAsync(own, AgentErrorCode).ConfigureAwait(false);
            return false;
        });
        bool sent = await output.SendAsync(child.Output, _stop.Token).ConfigureAwait(false);
        ProcessEnd end = await child.EndAsync().ConfigureAwait(false);
        return sent ? end.Code : null;
    }

    private async Task WriteExitAsync(ExecutionKeys own, int code)
    {
        byte[] text = Encoding.ASCII.GetBytes(code.ToString(CultureInfo.InvariantCulture));
        if (await own.WriteAsync(ExecutionKeys.Exit, text, _stop.Token).ConfigureAwait(false) is { } rejection)
            ExecutionLog.ExitNotWritten(logger, rejection);
    }
}
