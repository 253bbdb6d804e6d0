using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul leave</c>: tells the agent to leave the cluster and shut down.</summary>
internal sealed class LeaveCommand() : ClientCommand(ClientFlagSets.Client)
{
    public override string Name => "leave";

    public override string Synopsis => "Takes an agent out of its cluster and stops it";

    protected override string Usage => """
        Usage: consul-fast leave [options]

          Makes the agent announce its departure and exit. The other members then list
          it as left instead of failed, and its services disappear from the catalog. A
          server also gives up its Raft membership.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0)
        {
            context.Error.WriteLine($"Error found unexpected args: [{string.Join(' ', arguments)}]");
            context.Out.WriteLine(ProgramName.Substitute(Help, context.Program));
            return ExitCode.Error;
        }

        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.PutAsync("/v1/agent/leave");
        if (reply.Error is not null) return context.Fail($"Error leaving: {reply.Error}");
        context.Out.WriteLine("Graceful leave complete");
        return ExitCode.Success;
    }
}
