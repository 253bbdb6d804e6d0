using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect ca get-config</c>: prints the Connect CA configuration.</summary>
internal sealed class ConnectCaGetConfigCommand() : ClientCommand(ClientFlagSets.Server)
{
    public override string Name => "connect ca get-config";

    public override string Synopsis => "Prints the mesh CA's settings";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast connect ca get-config [options]

          Prints the Connect CA configuration, including the private key if one was
          configured.
        """;

    protected override string ConnectPrefix => "Error initializing client: ";

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/connect/ca/configuration", new QueryText().AddIf(Shared.Stale, "stale"));
        if (!reply.TryRead(CliJson.Tabbed, out string? text, out string error))
            return context.Fail($"Error querying CA configuration: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }
}
