using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator raft transfer-leader</c>: transfers leadership to another server.</summary>
internal sealed class OperatorRaftTransferLeaderCommand : OperatorCommand
{
    private readonly Flag<string> _id;

    public OperatorRaftTransferLeaderCommand() =>
        _id = Flags.String("id", "The ID of the server to transfer leadership to. Defaults to the most up-to-date server.");

    public override string Name => "operator raft transfer-leader";

    public override string Synopsis => "Makes another server the leader";

    protected override string Usage => """
        Usage: consul-fast operator raft transfer-leader [options]

          Transfers leadership to another server, for example before maintenance on the
          current leader. No data is lost, but writes are briefly delayed.

              $ consul-fast operator raft transfer-leader
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().AddIf(_id.Value.Length > 0, "id", _id.Value);
        Reply reply = await context.ShowAsync(
            client.SendAsync(HttpMethod.Post, "/v1/operator/raft/transfer-leader", query), static () => "Waiting for a leader");
        if (reply.Error is { } error) return context.Fail($"Error transferring leadership: {error}");
        context.Out.WriteLine("Success");
        return ExitCode.Success;
    }
}
