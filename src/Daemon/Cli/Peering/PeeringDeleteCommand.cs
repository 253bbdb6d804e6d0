using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering delete</c>: starts the deletion of a peering.</summary>
internal sealed class PeeringDeleteCommand() : PeeringCommand(hasName: true, hasFormat: false)
{
    public override string Name => "peering delete";

    public override string Synopsis => "Ends a peering and removes its imports";

    protected override string Usage => """
        Usage: consul-fast peering delete [options] -name=NAME

          Ends a peering. Both clusters then remove the services that they imported from
          each other. Connecting them again needs a new token.

              $ consul-fast peering delete -name=west
        """;

    protected override async Task<int> RunAsync(ConsulClient client, CommandContext context)
    {
        Reply reply = await client.DeleteAsync(PeeringPath, new QueryText());
        if (reply.Error is { } error) return context.Fail($"Error deleting peering for {PeerName}: {error}");
        context.Out.WriteLine($"Successfully submitted peering connection, {PeerName}, for deletion");
        return ExitCode.Success;
    }
}
