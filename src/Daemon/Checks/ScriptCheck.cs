using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Runs a command: exit code 0 is passing, 1 warning, anything else critical.</summary>
internal sealed class ScriptCheck(CheckEnvironment environment, CheckType type)
    : PeriodicCheck(environment, type, TimeSpan.FromSeconds(30))
{
    protected override async ValueTask<IDisposable?> AcquireSlotAsync(CancellationToken stop) =>
        await Environment.Scripts.AcquireSlotAsync(stop).ConfigureAwait(false);

    protected override async Task ProbeAsync(Deadline deadline)
    {
        var output = new TailBuffer(OutputMaxSize);
        Task<(string Status, string Error)> run = RunAsync(output, deadline.Token);
        try
        {
            (string status, string error) = await run.WaitAsync(deadline.Token).ConfigureAwait(false);
            Publish(status, error.Length > 0 ? error : output.ToCapturedText());
        }
        catch (OperationCanceledException)
        {
            string timeout = GoDuration.Format(Timeout);
            if (!Stopped) Environment.Logger.CheckTimedOut(Type.CheckId, timeout);
            string captured = output.ToCapturedText();
            Publish(CheckStatus.Critical, $"Timed out ({timeout}) running check{(captured.Length > 0 ? "\n\n" : "")}{captured}");
            // Wait for the command to exit, so that two instances never run concurrently.
            await run.ConfigureAwait(false);
        }
    }

    /// <summary>Runs the command until it exits or is killed at the deadline. The error is empty if the command started.</summary>
    private async Task<(string Status, string Error)> RunAsync(TailBuffer output, CancellationToken deadline)
    {
        (ChildProcess? started, string error) = await Environment.Scripts.StartAsync(
            new ScriptCommand(Type.ScriptArgs!), problem => Environment.Logger.CheckNotKilled(Type.CheckId, problem), deadline)
            .ConfigureAwait(false);
        if (started is null)
        {
            if (!deadline.IsCancellationRequested) Environment.Logger.CheckFailedToStart(Type.CheckId, error);
            return (CheckStatus.Critical, error);
        }

        using ChildProcess child = started;
        return (await child.RunToEndAsync(output).ConfigureAwait(false)).Code switch
        {
            0 => (CheckStatus.Passing, ""),
            1 => (CheckStatus.Warning, ""),
            _ => (CheckStatus.Critical, ""),
        };
    }
}
