using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>Base class for the commands that replace the certificates in a cluster's directory.</summary>
internal abstract class CredentialsCommand : ClusterDirectoryCommand
{
    private readonly Flag<long> _days;

    protected CredentialsCommand() =>
        _days = Flags.Int("days", "The number of days until the certificates in the directory expire.", 365);

    protected long Days => _days.Value;

    protected sealed override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        _ = Validity.ForDays(DateTimeOffset.UtcNow, Days);
        using var ca = ClusterCa.Read(directory.Admin);
        await RunAsync(arguments, directory, ca, HostCredentials.ReadAll(directory.Hosts, context.Error), context);
    }

    /// <exception cref="CommandException">The command failed.</exception>
    protected abstract Task RunAsync(
        string[] arguments, ClusterDirectory directory, ClusterCa ca, List<HostCredentials> hosts, CommandContext context);

    /// <summary>Replaces the certificates of the operator and of the hosts.</summary>
    protected void ReplaceFiles(ClusterDirectory directory, ClusterCa ca, List<HostCredentials> hosts)
    {
        CredentialFile.ReplaceAll(ca.CreateOperatorFiles(directory.Admin, Days));
        foreach (HostCredentials host in hosts) host.Replace(ca, Days);
    }
}
