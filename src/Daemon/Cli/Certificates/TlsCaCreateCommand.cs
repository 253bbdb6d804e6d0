using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Mesh;

namespace Consul.Fast.Daemon.Cli.Certificates;

/// <summary><c>consul tls ca create</c>: creates a CA for agent certificates.</summary>
internal sealed class TlsCaCreateCommand : CertificateCommand
{
    private const long DefaultDays = 365;

    private readonly Flag<long> _days;
    private readonly Flag<string> _domain;
    private readonly Flag<string> _clusterId;
    private readonly Flag<string> _commonName;
    private readonly Flag<bool> _constraint;
    private readonly Flag<List<string>> _constraints;

    public TlsCaCreateCommand()
    {
        _days = Flags.Int("days", "The number of days that the authority is valid for.", 1825);
        _domain = Flags.String("domain", "The domain of the cluster. The names of the files begin with it.", "consul");
        _clusterId = Flags.String("cluster-id", "The identifier of the cluster, for a SPIFFE identity of the authority.");
        _commonName = Flags.String("common-name", "The common name of the authority. The default is Consul Agent CA with a number.");
        _constraint = Flags.Bool("name-constraint", "Let the authority sign for names below -domain and for localhost only. "
            + "This cannot be changed later: add the name of the web interface with -additional-name-constraint if it has another one.");
        _constraints = Flags.Strings("additional-name-constraint", "One more domain to sign for, together with -name-constraint. "
            + "May be given several times.");
    }

    public override string Name => "tls ca create";

    public override string Synopsis => "Create a new consul CA";

    protected override string Usage => """
        Usage: consul tls ca create [options]

          Creates a certificate authority for the agents of a cluster, and writes its
          certificate and its key into the current directory:

            $ consul tls ca create
            ==> Saved consul-agent-ca.pem
            ==> Saved consul-agent-ca-key.pem
        """;

    protected override void Make(string[] arguments, CommandContext context)
    {
        var files = new CertificatePair($"{_domain.Value}-agent-ca.pem", $"{_domain.Value}-agent-ca-key.pem");
        foreach (string path in (string[])[files.CertificatePath, files.KeyPath])
        {
            if (Path.Exists(path)) throw new CertificateException($"{path} already exists.");
        }

        string[] permitted = _constraint.Value ? [.. _constraints.Value, _domain.Value, "localhost"] : [];
        string identity = _clusterId.Value.Length == 0 ? "" : $"spiffe://{_clusterId.Value}.{_domain.Value}".ToLowerInvariant();
        if (identity.Length > 0 && !Uri.TryCreate(identity, UriKind.Absolute, out _))
        {
            throw new CertificateException($"-cluster-id: {identity} cannot be an identity");
        }

        files.Save(SigningAuthority.Create(_commonName.Value, _days.Value == 0 ? DefaultDays : _days.Value, permitted, identity), context);
    }
}
