using System.Globalization;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Children;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Watch;

/// <summary>Runs the child command of <c>consul watch</c>, which inherits this process's output and receives its signals.</summary>
internal sealed class CommandHandler(IReadOnlyList<string> args, Interrupts interrupts, TextWriter errors)
{
    /// <summary>Runs the command. Returns null if it succeeded or was interrupted, otherwise an error message.</summary>
    public async Task<string?> HandleAsync(WatchResult result)
    {
        var launch = new ProcessLaunch(args)
        {
            Input = result.Json,
            Variables = new Dictionary<string, string>
            {
                [ScriptHandler.IndexVariable] = result.Index.ToString(CultureInfo.InvariantCulture),
            },
        };
        await using ChildGroup? handler = ChildGroup.Start(launch, interrupts, errors, out string error);
        if (handler is null) return $"Error starting handler: {error}";
        await ((Task)handler.Exited).WaitAsync(interrupts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (handler.IsInterrupted && !await handler.WaitUntilEmptyAsync()) handler.Kill();
        ProcessEnd end = await handler.Exited;
        return handler.IsInterrupted || end.Code == 0 ? null : $"Error executing handler: {end}";
    }
}
