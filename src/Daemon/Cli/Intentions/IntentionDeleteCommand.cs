using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention delete</c>: deletes an intention by source and destination, or by legacy ID.</summary>
internal sealed class IntentionDeleteCommand() : IntentionCommand("delete")
{
    public override string Synopsis => "Removes one intention";

    protected override string Usage => """
        Usage: consul-fast intention delete [options] SRC DST
        Usage: consul-fast intention delete [options] ID

          Permanently removes the intention with exactly these two names, or with this
          ID. A wildcard intention or the default policy then decides about those calls.

              $ consul-fast intention delete shop orders
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length is not (1 or 2)) return context.Fail("command requires exactly 1 or 2 arguments");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = arguments.Length == 2
            ? await client.DeleteAsync(ExactPath, Between(arguments[0], arguments[1]))
            : await client.DeleteAsync($"{Path}/{QueryText.EscapePath(arguments[0])}", new QueryText());
        if (reply.Error is { } error) return context.Fail($"Error deleting the intention: {error}");
        context.Out.WriteLine("Intention deleted.");
        return ExitCode.Success;
    }
}
