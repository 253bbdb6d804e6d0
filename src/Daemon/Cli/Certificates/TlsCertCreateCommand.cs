using System.Net;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Certificates;

/// <summary><c>consul tls cert create</c>: creates a certificate for a server, a client agent or the CLI.</summary>
internal sealed class TlsCertCreateCommand : CertificateCommand
{
    private const string ServerWarning = """
        ==> WARNING: Server Certificates grants authority to become a
            server and access all state in the cluster including root keys
            and all ACL tokens. Do not distribute them to production hosts
            that are not server nodes. Store them as securely as CA keys.
        """;

    private readonly Flag<string> _ca;
    private readonly Flag<string> _key;
    private readonly Flag<bool> _server;
    private readonly Flag<bool> _client;
    private readonly Flag<bool> _cli;
    private readonly Flag<string> _node;
    private readonly Flag<long> _days;
    private readonly Flag<string> _datacenter;
    private readonly Flag<string> _domain;
    private readonly Flag<List<string>> _names;
    private readonly Flag<List<string>> _addresses;

    public TlsCertCreateCommand()
    {
        _ca = CaFlag();
        _key = CaKeyFlag();
        _server = Flags.Bool("server", "Generate a server certificate.");
        _client = Flags.Bool("client", "Generate a client agent certificate.");
        _cli = Flags.Bool("cli", "Generate a CLI certificate.");
        _node = Flags.String("node", "The server's node name. Adds the DNS name <node>.server.<datacenter>.<domain>.");
        _days = Flags.Int("days", "The number of days that the certificate is valid for.", 365);
        _datacenter = Flags.String("dc", "The datacenter name to include in the certificate.", "dc1");
        _domain = Flags.String("domain", "The cluster's domain.", "consul");
        _names = Flags.Strings("additional-dnsname", "A DNS name to include in addition to localhost. May be repeated.");
        _addresses = Flags.Strings("additional-ipaddress", "An IP address to include in addition to 127.0.0.1. May be repeated.");
    }

    public override string Name => "tls cert create";

    public override string Synopsis => "Issues a certificate for an agent or the CLI";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast tls cert create [options]

          Creates a certificate signed by the given CA, and writes it and its private
          key to the current directory. One of -server, -client or -cli is required:

            $ consul-fast tls cert create -client
            ==> Using consul-agent-ca.pem and consul-agent-ca-key.pem
            ==> Saved dc1-client-consul-0.pem
            ==> Saved dc1-client-consul-0-key.pem
        """;

    protected override void Make(string[] arguments, CommandContext context)
    {
        // Validate in the same order as Consul, so that the same error is reported.
        if (_ca.Value.Length == 0) throw new CertificateException("Please provide the ca");
        if (_key.Value.Length == 0) throw new CertificateException("Please provide the key");
        string[] kinds = [.. ((Flag<bool>[])[_server, _client, _cli]).Where(static flag => flag.Value).Select(static flag => flag.Name)];
        if (kinds.Length != 1) throw new CertificateException("Please provide either -server, -client, or -cli");
        if (_node.Value.Length > 0 && !_server.Value) throw new CertificateException("-node requires -server");
        CertificateNaming naming = Naming(kinds[0]);
        CertificatePair files = CertificatePair.Free($"{_datacenter.Value}-{kinds[0]}-{_domain.Value}");
        using SigningCa ca = Open(
            _ca.Value, _key.Value, _domain.Value, context, _server.Value ? ServerWarning : null);
        using SigningKey key = SigningKey.Create();
        IssuedCertificate issued = ca.Issue(naming, key, Validity.ForDays(DateTimeOffset.UtcNow, _days.Value));
        WarnOfEnd(ca, _days.Value, context);
        files.Save(issued, context);
    }

    private CertificateNaming Naming(string kind)
    {
        string name = $"{kind}.{_datacenter.Value}.{_domain.Value}";
        string[] node = _node.Value.Length > 0 ? [$"{_node.Value}.{name}"] : [];
        string[] more = _cli.Value ? [] : [.. _names.Value.Select(static one => one.Trim()).Where(static one => one.Length > 0)];
        IPAddress[] own = _cli.Value ? [] : [IPAddress.Loopback];
        IEnumerable<IPAddress> addresses = _addresses.Value.Where(static text => text.Length > 0).Select(static text =>
            IPAddress.TryParse(text.Trim(), out IPAddress? address) ? address
                : throw new CertificateException($"-additional-ipaddress: \"{text}\" is not an IP address"));
        string[] uses = kind switch
        {
            "server" => [CertificateNaming.ServerUse, CertificateNaming.ClientUse],
            "client" => [CertificateNaming.ClientUse, CertificateNaming.ServerUse],
            _ => [],
        };
        return CertificateNaming.Create(name, [.. more, .. node, name, "localhost"], [.. addresses, .. own], uses);
    }
}
