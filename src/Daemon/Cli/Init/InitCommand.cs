using System.Security.Cryptography;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init</c>: creates the configuration, certificates and tokens of a new cluster. It contacts no agent.</summary>
internal sealed class InitCommand : HostFilesCommand
{
    private const int GossipKeyBytes = 32;

    private readonly Flag<string> _datacenter;
    private readonly Flag<bool> _audit;

    public InitCommand()
        : base(AllRoles)
    {
        _datacenter = Flags.String("datacenter", "The `name` of the new datacenter.", "dc1");
        _audit = Flags.Bool("audit", "Enables the audit log on all hosts, including those that are added later.");
    }

    public override string Name => "init";

    public override string Synopsis => "Creates the files for a new, secured cluster";

    protected override string Usage => """
        Usage: consul-fast init [options] -server NAME=IP... [-client NAME=IP...]

          Writes one configuration directory per host, with gossip encryption, TLS,
          default-deny ACLs and the host's own tokens. Copy each directory to its host
          and start the agent; the first leader creates the tokens. The servers save a
          snapshot every hour, and use the highest state level. The CA key and the
          management token are written to DIR/admin. No file is ever overwritten.

          Three servers and a client agent:

              $ consul-fast init -server s1=10.0.0.1 -server s2=10.0.0.2 \
                  -server s3=10.0.0.3 -client app1=10.0.0.4

          Three servers on this machine, without root:

              $ consul-fast init -server s1=127.0.0.1 -server s2=127.0.0.2 \
                  -server s3=127.0.0.3

          To change the cluster later, see "consul-fast init SUBCOMMAND -h" for add,
          remove, federate, sync, rebuild, renew, rotate-ca and rotate-token.
        """;

    protected override Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        NewHost[] hosts = ParseHosts(arguments);
        if (Path.Exists(directory.Admin))
        {
            throw new CommandException($"{directory.Admin} already exists and is never overwritten. "
                + "To add hosts to that cluster, use \"consul-fast init add\". For another cluster, choose another -dir.");
        }

        var cluster = new ClusterDescription([DescribeNewDatacenter(_datacenter.Value, hosts)], _audit.Value);
        CheckHostsAreNew(directory, hosts);
        CreateFiles(directory, cluster, hosts).Write();

        context.Out.WriteLine($"Created the files for datacenter {_datacenter.Value}:");
        PrintHosts(directory, hosts, context.Out);
        context.Out.WriteLine("Then check the cluster from this machine:");
        context.Out.WriteLine(ShellText.Command($"    . {directory.EnvironmentFile}"));
        context.Out.WriteLine("    consul-fast members");
        context.Out.WriteLine();
        context.Out.WriteLine($"{directory.Admin} holds the CA key and the management token. Back it up, and do not copy it to the hosts.");
        WarnAboutVoterCount(hosts, context.Error);
        return Task.CompletedTask;
    }

    private NewFiles CreateFiles(ClusterDirectory directory, ClusterDescription cluster, NewHost[] hosts)
    {
        using ClusterCa ca = ClusterCa.Create(Days);
        string managementToken = NewHost.CreateSecret();
        string gossipKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(GossipKeyBytes));
        var config = new AgentConfigText(cluster, _datacenter.Value, gossipKey, DataDirectory);
        var files = new NewFiles();
        ca.AddAdminFiles(files, directory.Admin, Days);
        directory.AddAdminFiles(files, cluster, managementToken);
        foreach (NewHost host in hosts) directory.AddHostFiles(files, host, config, ca, Days);
        directory.AddBootstrapFiles(files, hosts, BootstrapText.FormatPrimary(managementToken, hosts));
        return files;
    }
}
