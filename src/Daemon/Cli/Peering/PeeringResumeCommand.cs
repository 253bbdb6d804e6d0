using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul-fast peering resume</c>: lets a peering connect that a restore has paused.</summary>
internal sealed class PeeringResumeCommand() : PeeringCommand(hasName: true, hasFormat: false)
{
    public override string Name => "peering resume";

    public override string Synopsis => "Resumes a peering that a restore has paused";

    protected override string Usage => """
        Usage: consul-fast peering resume [options] -name=NAME

          Restoring another cluster's snapshot pauses its peerings. Resume them only if
          that cluster no longer runs, because this one takes over their connections.

              $ consul-fast peering resume -name=west
        """;

    protected override async Task<int> RunAsync(ConsulClient client, CommandContext context)
    {
        Reply reply = await client.PutAsync("/v1/operator/peering-resume/" + QueryText.EscapePath(PeerName));
        if (reply.Error is { } error) return context.Fail($"Error resuming peering {PeerName}: {error}");
        context.Out.WriteLine($"Resumed peering {PeerName}");
        return ExitCode.Success;
    }
}
