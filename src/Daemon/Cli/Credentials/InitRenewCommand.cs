using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary><c>consul-fast init renew</c>: renews the certificates in a cluster's directory, and the issuers of named servers.</summary>
internal sealed class InitRenewCommand : CredentialsCommand
{
    private readonly HostNameFlags _names;

    public InitRenewCommand() => _names = new HostNameFlags(Flags);

    public override string Name => "init renew";

    public override string Synopsis => "Renews the certificates in the cluster's directory";

    protected override string Usage => """
        Usage: consul-fast init renew [options] [HOST...]

          Replaces your client certificate in DIR/admin, and the TLS files in
          DIR/hosts with ones that enable automatic renewal. Running agents renew their
          own certificates, so copy the new files only to hosts that do not.

              $ consul-fast init renew

          With host names, replaces only those hosts' files, and sends each named
          server its new issuer over HTTPS. This brings back a server that was off
          during a CA rotation:

              $ consul-fast init renew server-3

          For a host that has moved, or that needs further names, create new files and
          copy them to it:

              $ consul-fast init renew -address=10.0.0.21 app-1
              $ consul-fast init renew -additional-dnsname=consul.example.com server-1
        """;

    protected override async Task RunAsync(
        string[] arguments, ClusterDirectory directory, ClusterCa ca, List<HostCredentials> hosts, CommandContext context)
    {
        if (arguments.FirstOrDefault(name => !hosts.Exists(host => host.Identity.Name == name)) is { } unknown)
            throw new CommandException($"{directory.Hosts} has no host named {GoText.Quote(unknown)}.");
        if (_names.IsSet)
        {
            if (arguments is not [string name]) throw new CommandException("Name the one host whose addresses or DNS names change.");
            hosts = [_names.Apply(hosts.First(host => host.Identity.Name == name), hosts)];
        }

        if (arguments.Length > 0) hosts = hosts.FindAll(host => arguments.Contains(host.Identity.Name));
        ca.CheckNotExpired();
        if (_names.HasAddress) Move(directory, hosts[0], context);
        bool optsIn = ca.History is null;
        if (optsIn) ca.EnableRenewal(directory.Admin);
        ReplaceFiles(directory, ca, hosts);
        context.Out.WriteLine($"Renewed {Path.Combine(directory.Admin, ClusterCa.OperatorCertificateName)}");
        foreach (HostCredentials host in hosts) context.Out.WriteLine($"Renewed {host.Directory}");
        foreach (HostCredentials host in hosts.Where(static host => host.IsChanged))
        {
            context.Out.WriteLine($"{host.Identity.Name} now has the names {string.Join(", ", host.Naming.DnsNames)} and the addresses "
                + $"{string.Join(", ", host.Addresses)}. Copy its directory to it, and restart the agent if its address has changed.");
        }

        List<HostCredentials> servers = hosts.FindAll(static host => host is { Identity.IsServer: true, IsChanged: false });
        if (optsIn) context.Out.WriteLine("To enable automatic renewal, copy each directory to its host and restart the agent.");
        else if (arguments.Length > 0) await SendIssuersAsync(directory, ca, servers, context);
    }

    private static void Move(ClusterDirectory directory, HostCredentials host, CommandContext context) =>
        new DirectoryUpdate(directory, context).Move(
            Array.Find(HostDirectory.ReadAll(directory.Hosts, context.Error), each => each.Location == host.Directory)
                ?? throw new CommandException($"{host.Directory} has no readable {HostDirectory.AgentFile}."),
            host.Identity.Address);

    /// <summary>Accepts a server with a retired CA, which is why only the servers that the operator names are contacted.</summary>
    private static async Task SendIssuersAsync(
        ClusterDirectory directory, ClusterCa ca, List<HostCredentials> servers, CommandContext context)
    {
        List<string> errors = [];
        foreach ((string files, HostIdentity server, _, _) in servers)
        {
            using var connection = new ServerConnection(directory, server, ca.History!.Cas);
            Reply reply = await connection.SendIssuerAsync(ca);
            if (reply.Error is null) context.Out.WriteLine($"Sent the new issuer to {server.Name}");
            else errors.Add($"Cannot send the issuer to {server.Name}: {reply.Error}\nStart it and retry, or copy {files} to it.");
        }

        if (errors.Count > 0) throw new CommandException(string.Join('\n', errors));
    }
}
