using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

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
        _days = Flags.Int("days", "The number of days that the CA is valid for.", 1825);
        _domain = Flags.String("domain", "The cluster's domain. Also used as the prefix of the file names.", "consul");
        _clusterId = Flags.String("cluster-id", "The cluster ID, used for the CA's SPIFFE ID.");
        _commonName = Flags.String("common-name", "The CA's common name. Defaults to Consul Agent CA plus the serial number.");
        _constraint = Flags.Bool("name-constraint", "Restrict the CA to signing for localhost and names under -domain. "
            + "This cannot be changed later. If the web UI is served under another name, add it with -additional-name-constraint.");
        _constraints = Flags.Strings(
            "additional-name-constraint", "Another domain that -name-constraint permits. Repeat it for several.");
    }

    public override string Name => "tls ca create";

    public override string Synopsis => "Writes the certificate and key of a new CA";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string[] TextFlags => ["common-name"];

    protected override string Usage => """
        Usage: consul-fast tls ca create [options]

          Creates a CA for agent certificates, and writes its certificate and private
          key to the current directory:

            $ consul-fast tls ca create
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
            throw new CertificateException($"-cluster-id: {identity} is not valid in a SPIFFE ID");
        }

        var validity = Validity.ForDays(DateTimeOffset.UtcNow, _days.Value == 0 ? DefaultDays : _days.Value);
        files.Save(SigningCa.Create(_commonName.Value, validity, permitted, identity), context);
    }
}
