using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator raft raise-level</c>: raises the cluster's state level.</summary>
internal sealed class OperatorRaftRaiseLevelCommand : OperatorCommand
{
    public override string Name => "operator raft raise-level";

    public override string Synopsis => "Raises the cluster's state level";

    protected override string Usage => """
        Usage: consul-fast operator raft raise-level [options] LEVEL

          Raises the cluster's state level, if all servers support the new level and no
          server's max_state_level is lower. This cannot be undone: Consul and the releases
          that support only a lower level can no longer run as servers. From level 2,
          agents retry the writes that a leader failover interrupts.

              $ consul-fast operator raft raise-level 5
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing LEVEL argument");
        if (TooMany(arguments, 1) is { } tooMany) return context.Fail(tooMany);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().Add("level", arguments[0]);
        Reply reply = await context.ShowAsync(
            client.SendAsync(HttpMethod.Put, "/v1/operator/raft/state-level", query), static () => "Waiting for a leader");
        if (reply.Error is { } error) return context.Fail($"Error raising the state level: {error}");
        context.Out.WriteLine($"The cluster has state level {arguments[0]} or higher");
        return ExitCode.Success;
    }
}
