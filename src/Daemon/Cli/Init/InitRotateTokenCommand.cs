using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init rotate-token</c>: replaces a cluster's management token.</summary>
internal sealed class InitRotateTokenCommand : ClusterDirectoryCommand
{
    private readonly Flag<string> _address;

    public InitRotateTokenCommand() => _address = AddAddressFlag();

    public override string Name => "init rotate-token";

    public override string Synopsis => "Replaces the cluster's management token";

    protected override string Usage => """
        Usage: consul-fast init rotate-token [options]

          Creates a new management token, saves it in DIR/admin/management.token, and
          takes all permissions from the old one. The primary datacenter must have a
          leader. All other tokens stay valid.

              $ consul-fast init rotate-token
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) throw new CommandException($"Too many arguments (expected 0, got {arguments.Length})");
        DatacenterDescription primary = directory.ReadCluster().Primary;
        using RunningCluster cluster = await ConnectAsync(directory, primary, _address);
        await new ManagementToken(directory, cluster.Settings).RotateAsync();
        context.Out.WriteLine($"Replaced {directory.TokenFile}. The old token has no permissions any more.");
        HostDirectory[] hosts = HostDirectory.ReadAll(directory.Hosts, context.Error);
        new DirectoryUpdate(directory, context).DeleteBootstrapSettings(hosts, primary.Name);
        new ServerTokenFile(directory, context.Out).RemoveSecrets();
        context.Out.WriteLine($"Load {directory.EnvironmentFile} again, and back up {directory.Admin}.");
    }
}
