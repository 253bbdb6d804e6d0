using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator raft remove-peer</c>: removes a server from the Raft configuration.</summary>
internal sealed class OperatorRaftRemovePeerCommand : OperatorCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _id;

    public OperatorRaftRemovePeerCommand()
    {
        _address = Flags.String("address", "Selects the server by its Raft address, as IP:PORT.");
        _id = Flags.String("id", "Selects the server by its ID, as list-peers prints it.");
    }

    public override string Name => "operator raft remove-peer";

    public override string Synopsis => "Drops a lost server from Raft";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast operator raft remove-peer [options]

          Removes the server with the given -address or -id from the Raft configuration.

          Use this for servers that are permanently lost but still count towards quorum.
          If "consul-fast members" still lists the server, use "consul-fast force-leave"
          instead, because the leader re-adds any server that is alive in the gossip
          pool.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        bool byAddress = _address.Value.Length > 0, byId = _id.Value.Length > 0;
        if (!byAddress && !byId) return context.Fail("Error removing peer: an address or id is required for the peer to remove");
        if (byAddress && byId) return context.Fail("Error removing peer: cannot give both an address and id");
        QueryText query = new QueryText().AddIf(byAddress, "address", _address.Value).AddIf(byId, "id", _id.Value);
        Reply reply = await client.DeleteAsync("/v1/operator/raft/peer", query);
        if (reply.Error is { } error) return context.Fail($"Error removing peer: {error}");
        context.Out.WriteLine(byAddress
            ? $"Removed peer with address {GoText.Quote(_address.Value)}"
            : $"Removed peer with id {GoText.Quote(_id.Value)}");
        return ExitCode.Success;
    }
}
