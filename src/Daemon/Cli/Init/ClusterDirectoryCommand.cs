using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Base class for the commands that work on the directory that <c>init</c> writes.</summary>
internal abstract class ClusterDirectoryCommand : FlagCommand
{
    private readonly Flag<string> _directory;

    protected ClusterDirectoryCommand() => _directory = Flags.String("dir", "The `directory` that holds the cluster's files.", "cluster");

    protected override bool UsesCryptography => true;

    protected override bool UsesSystemCas(CommandContext context) => false;

    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        try
        {
            if (_directory.Value.Length == 0) throw new CommandException("-dir must not be empty.");
            var directory = new ClusterDirectory(_directory.Value);
            DirectoryCheck.CheckHosts(directory);
            await ExecuteAsync(directory, arguments, context);
            return ExitCode.Success;
        }
        catch (Exception ex) when (ex is CommandException or CertificateException)
        {
            return context.Fail(ex.Message);
        }
    }

    /// <exception cref="CommandException">The command failed.</exception>
    protected abstract Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context);

    protected Flag<string> AddAddressFlag() => Flags.String(
        "http-addr", "The HTTPS `address` of a server, as IP:8501. Defaults to the first reachable server in DIR/admin/cluster.json.");

    protected Flag<string> AddDatacenterFlag() => Flags.String("datacenter", "The `name` of the datacenter. Defaults to the primary one.");

    /// <param name="address">The flag from <see cref="AddAddressFlag"/>.</param>
    protected static Task<RunningCluster> ConnectAsync(
        ClusterDirectory directory, DatacenterDescription datacenter, Flag<string> address) =>
        RunningCluster.ConnectAsync(directory, datacenter.Name, GetAddresses(datacenter, address));

    /// <inheritdoc cref="ConnectAsync" path="/param"/>
    protected static IReadOnlyList<string> GetAddresses(DatacenterDescription datacenter, Flag<string> address) =>
        address.IsSet ? [address.Value] : datacenter.Servers;
}
