using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul force-leave</c>: moves a failed member to the "left" state.</summary>
internal sealed class ForceLeaveCommand : ClientCommand
{
    private readonly Flag<bool> _prune;
    private readonly Flag<bool> _wan;

    public ForceLeaveCommand()
        : base(ClientFlagSets.Client)
    {
        _prune = Flags.Bool("prune", "Also forgets the member, instead of listing it as left.");
        _wan = Flags.Bool("wan", "Target a server in the WAN pool. Specify the name as NODE.DATACENTER.");
    }

    public override string Name => "force-leave";

    public override string Synopsis => "Marks a failed member as having left";

    protected override string Usage => """
        Usage: consul-fast force-leave [options] name

          Forces a failed member into the "left" state, so that the cluster stops trying
          to reconnect to it. A member that is still alive will rejoin automatically.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length != 1) return FailWithHelp(context, "A single node name must be specified to force leave.");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        QueryText query = new QueryText().AddIf(_prune.Value, "prune", "1").AddIf(_wan.Value, "wan", "1");
        Reply reply = await client.PutAsync("/v1/agent/force-leave/" + QueryText.EscapePath(arguments[0]), query);
        return reply.Error is null ? ExitCode.Success : context.Fail($"Error force leaving: {reply.Error}");
    }
}
