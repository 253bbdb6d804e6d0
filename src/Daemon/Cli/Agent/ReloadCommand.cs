using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul reload</c>: tells the agent to reload its configuration.</summary>
internal sealed class ReloadCommand() : ClientCommand(ClientFlagSets.Client)
{
    public override string Name => "reload";

    public override string Synopsis => "Applies changed configuration files to a running agent";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast reload [options]

          Makes the agent read its configuration again, as SIGHUP does, and reports an
          error if it is invalid. The agent logs each changed setting that takes effect
          only after a restart.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.PutAsync("/v1/agent/reload");
        if (reply.Error is not null) return context.Fail($"Error reloading: {reply.Error}");
        context.Out.WriteLine("Configuration reload triggered");
        return ExitCode.Success;
    }
}
