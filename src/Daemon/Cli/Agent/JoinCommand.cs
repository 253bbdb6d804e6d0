using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul join</c>: tells the agent to join a gossip pool through the given addresses.</summary>
internal sealed class JoinCommand : ClientCommand
{
    private readonly Flag<bool> _wan;

    public JoinCommand()
        : base(ClientFlagSets.Client) =>
        _wan = Flags.Bool("wan", "Joins the WAN gossip pool, which federates datacenters. The agent and the addresses must be servers.");

    public override string Name => "join";

    public override string Synopsis => "Connects a running agent to a cluster";

    protected override string Usage => """
        Usage: consul-fast join [options] address ...

          Makes the agent contact each address, given as HOST or HOST:PORT of a member's
          gossip listener. The agent learns the other members from there, so the command
          succeeds if any address works. To join at every start, set retry_join.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return FailWithHelp(context, "At least one address to join must be specified.");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        int joined = 0;
        QueryText query = new QueryText().AddIf(_wan.Value, "wan", "1");
        foreach (string address in arguments)
        {
            Reply reply = await client.PutAsync("/v1/agent/join/" + QueryText.EscapePath(address), query);
            if (reply.Error is null) joined++;
            else context.Error.WriteLine($"Error joining address '{address}': {reply.Error}");
        }

        if (joined == 0) return context.Fail("Failed to join any nodes.");
        context.Out.WriteLine($"Successfully joined cluster by contacting {joined} nodes.");
        return ExitCode.Success;
    }
}
