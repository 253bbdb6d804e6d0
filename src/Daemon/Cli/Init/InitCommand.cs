using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init</c>: creates the configuration, certificates and tokens of a new cluster. It contacts no agent.</summary>
internal sealed class InitCommand : HostFilesCommand
{
    private readonly Flag<string> _datacenter;
    private readonly Flag<List<string>> _addresses;
    private readonly Flag<bool> _audit;

    public InitCommand()
        : base(AllRoles)
    {
        _datacenter = Flags.String("datacenter", "The `name` of the new datacenter.", "dc1");
        _addresses = Flags.Strings("http-addr", "Creates join tokens instead of host directories. The value is the DNS name or IP "
            + $"`address` at which you will reach a server. The default port is {SecuredSettings.HttpsPort}. May be repeated.");
        _audit = Flags.Bool("audit", "Enables the audit log on all hosts with a directory, including those that are added later.");
    }

    public override string Name => "init";

    public override string Synopsis => "Creates the secrets or files for a new, secured cluster";

    protected override string Usage => """
        Usage: consul-fast init [options] -http-addr=HOST
               consul-fast init [options] -server NAME=IP... [-client NAME=IP...]

          Prepares a cluster with gossip encryption, TLS, default-deny ACLs and a token
          for each host. The servers save a snapshot every hour, and use the highest
          state level. The CA key and the management token are written to DIR/admin. No
          file is ever overwritten.

          The first form writes two join tokens, DIR/server.token and DIR/client.token,
          with which any number of hosts can start:

              $ consul-fast init -http-addr=consul.example.com

          The second form writes one configuration directory per host. Copy each to its
          host and start the agent:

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

        if (_addresses.IsSet == hosts.Length > 0)
        {
            throw new CommandException("Pass either -http-addr=HOST to create join tokens, or -server NAME=IP for each server to create "
                + "host directories. See \"consul-fast init -h\".");
        }

        if (_addresses.IsSet) CreateJoinTokens(directory, context.Out);
        else CreateHostDirectories(directory, hosts, context.Out);
        context.Out.WriteLine("Then check the cluster from this machine:");
        context.Out.WriteLine(ShellText.Command($"    . {directory.EnvironmentFile}"));
        context.Out.WriteLine("    consul-fast members");
        context.Out.WriteLine();
        context.Out.WriteLine($"{directory.Admin} holds the CA key and the management token. Back it up, and do not copy it to the hosts.");
        if (hosts.Length > 0) WarnAboutVoterCount(hosts, context.Error);
        return Task.CompletedTask;
    }

    private static string ParseUrl(string address)
    {
        const string Scheme = "https://";
        string authority = address.StartsWith(Scheme, StringComparison.Ordinal) ? address[Scheme.Length..].TrimEnd('/') : address;
        return HostPort.Split(authority, SecuredSettings.HttpsPort, out string host, out ushort port) is null && port > 0
            && Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6
            ? Scheme + HostPort.WithPort(host, port)
            : throw new CommandException($"-http-addr {GoText.Quote(address)}: expected HOST or HOST:PORT.");
    }

    private void CreateJoinTokens(ClusterDirectory directory, TextWriter output)
    {
        if (_audit.Value || DataDirectory.Length > 0)
            throw new CommandException("-audit and -data-dir apply only to host directories. With join tokens, set them on each agent.");
        DatacenterDescription datacenter = DescribeDatacenterAt(_datacenter.Value, [.. _addresses.Value.Select(ParseUrl).Distinct()]);
        using ClusterCa ca = ClusterCa.Create(Days);
        var client = new JoinToken
        {
            Datacenter = datacenter.Name,
            JoinSecret = NewHost.CreateSecret(),
            CaHash = JoinCertificates.HashCa(ca.History!.Newest),
        };
        JoinToken server = ServerTokenFile.Create(datacenter, ca, GossipKey.Generate().ToBase64()) with
        {
            JoinSecret = client.JoinSecret,
            ManagementSecret = NewHost.CreateSecret(),
        };
        var files = new NewFiles();
        ca.AddAdminFiles(files, directory.Admin, Days);
        var cluster = new ClusterDescription([datacenter], HasAudit: false) { HasServerToken = true };
        directory.AddAdminFiles(files, cluster, server.ManagementSecret);
        files.Add(directory.ServerTokenFile, JoinTokenText.Format(server) + "\n");
        files.Add(directory.ClientTokenFile, JoinTokenText.Format(client) + "\n");
        files.Write();
        output.WriteLine($"""
            Created the join tokens for datacenter {datacenter.Name}.

            Give each server the content of {directory.ServerTokenFile} in {JoinTokenSettings.Variable}, and start it:
                consul-fast agent -data-dir=DIR -retry-join=SERVER -server -bootstrap-expect=3
            Give each other host the content of {directory.ClientTokenFile} instead:
                consul-fast agent -data-dir=DIR -retry-join=SERVER

            The server token controls the cluster, and can form a new one. Once there is a leader, replace it with the one
            that "consul-fast init sync" writes.

            """);
    }

    private void CreateHostDirectories(ClusterDirectory directory, NewHost[] hosts, TextWriter output)
    {
        var cluster = new ClusterDescription([DescribeNewDatacenter(_datacenter.Value, hosts)], _audit.Value);
        CheckHostsAreNew(directory, hosts);
        using ClusterCa ca = ClusterCa.Create(Days);
        string managementToken = NewHost.CreateSecret();
        var config = new AgentConfigText(cluster, _datacenter.Value, GossipKey.Generate().ToBase64(), DataDirectory);
        var files = new NewFiles();
        ca.AddAdminFiles(files, directory.Admin, Days);
        directory.AddAdminFiles(files, cluster, managementToken);
        foreach (NewHost host in hosts) directory.AddHostFiles(files, host, config, ca, Days);
        directory.AddBootstrapFiles(files, hosts, BootstrapText.FormatPrimary(managementToken, hosts));
        files.Write();
        output.WriteLine($"Created the files for datacenter {_datacenter.Value}:");
        PrintHosts(directory, hosts, output);
    }
}
