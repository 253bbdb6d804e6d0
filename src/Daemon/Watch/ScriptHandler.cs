using System.Globalization;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Watch;

/// <summary>A watch handler that runs a configured command with each result on its standard input.</summary>
/// <param name="name">The command without its arguments, for the log.</param>
internal sealed class ScriptHandler(IReadOnlyList<string> args, object name, ScriptLauncher scripts, ILogger logger)
{
    public const string IndexVariable = "CONSUL_INDEX";

    /// <summary>The number of trailing output bytes captured for the log.</summary>
    private const int OutputBytes = 4096;

    /// <param name="end">Kills the command and all of its child processes.</param>
    public async Task HandleAsync(WatchResult result, CancellationToken end)
    {
        var command = new ScriptCommand(args)
        {
            Variables = new Dictionary<string, string> { [IndexVariable] = result.Index.ToString(CultureInfo.InvariantCulture) },
            Input = result.Json,
        };
        using IDisposable slot = await scripts.AcquireSlotAsync(end).ConfigureAwait(false);
        (ChildProcess? started, string error) = await scripts.StartAsync(
            command, problem => logger.WatchHandlerFailed(name, $"failed to kill: {problem}"), end).ConfigureAwait(false);
        var output = new TailBuffer(OutputBytes);
        if (started is not null)
        {
            using ChildProcess child = started;
            ProcessEnd exit = await child.RunToEndAsync(output).ConfigureAwait(false);
            error = exit.Code == 0 ? "" : exit.ToString();
        }

        if (end.IsCancellationRequested) return;
        if (error.Length > 0) logger.WatchHandlerFailed(name, error);
        logger.WatchHandlerOutput(name, output.ToCapturedText());
    }
}
