using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Certificates;

/// <summary><c>consul tls cert renew</c>: reissues a certificate with a new validity period. Consul has no such command.</summary>
internal sealed class TlsCertRenewCommand : CertificateCommand
{
    private const string Extension = ".pem";

    private readonly Flag<string> _ca;
    private readonly Flag<string> _key;
    private readonly Flag<string> _domain;
    private readonly Flag<long> _days;
    private readonly Flag<bool> _sameKey;
    private readonly Flag<string> _oldKey;

    public TlsCertRenewCommand()
    {
        _ca = CaFlag();
        _key = CaKeyFlag();
        _domain = Flags.String("domain", "The cluster's domain, used in the default CA file names.", "consul");
        _days = Flags.Int("days", "The number of days that the new certificate is valid for.", 365);
        _sameKey = Flags.Bool("same-key", "Reuse the existing private key instead of generating a new one.");
        _oldKey = Flags.String("old-key", "The key `file` to reuse. Defaults to the certificate's file name with a -key.pem suffix.");
    }

    public override string Name => "tls cert renew";

    public override string Synopsis => "Renews an existing certificate";

    protected override int FreeArguments => 1;

    protected override string Usage => """
        Usage: consul-fast tls cert renew [options] CERTIFICATE

          Creates a certificate with the same names and key usages as an existing one,
          signed by the given CA. The existing files are not modified. The new files are
          written next to them with the next unused number:

            $ consul-fast tls cert renew dc1-server-consul-0.pem
            ==> Using consul-agent-ca.pem and consul-agent-ca-key.pem
            ==> Saved dc1-server-consul-1.pem
            ==> Saved dc1-server-consul-1-key.pem

          Move the new files to the paths in the agent's configuration. The agent
          reloads them without a restart.
        """;

    protected override void Make(string[] arguments, CommandContext context)
    {
        if (arguments.Length != 1) throw new CertificateException("Please provide exactly one certificate file to renew");
        string path = arguments[0];
        using X509Certificate2 old = SigningCa.ReadCertificate(
            CertificatePair.Read(path, "certificate", "the CERTIFICATE argument"), $"failed to parse {path}: ");
        if (CertificateChains.IsCa(old))
        {
            throw new CertificateException($"{path} is a CA certificate; only the certificates that it signs can be renewed");
        }

        string name = path.EndsWith(Extension, StringComparison.Ordinal) ? path[..^Extension.Length] : path;
        using SigningKey key = _sameKey.Value ? ReadKey(old, name) : SigningKey.Create();
        using SigningCa ca = Open(_ca.Value, _key.Value, _domain.Value, context);
        IssuedCertificate issued = ca.Issue(CertificateNaming.Create(old), key, Validity.ForDays(DateTimeOffset.UtcNow, _days.Value));
        WarnOfEnd(ca, _days.Value, context);
        CertificatePair.Free(WithoutNumber(name)).Save(issued, context);
    }

    private SigningKey ReadKey(X509Certificate2 certificate, string name)
    {
        string path = _oldKey.Value.Length > 0 ? _oldKey.Value : $"{name}-key{Extension}";
        SigningKey key = SigningKey.Read(CertificatePair.Read(path, "key", "-old-key"));
        return key.BelongsTo(certificate) ? key : throw new CertificateException($"{path} does not match the certificate");
    }

    private static string WithoutNumber(string name)
    {
        int dash = name.LastIndexOf('-');
        bool isNumbered = dash > 0 && dash < name.Length - 1 && !name.AsSpan(dash + 1).ContainsAnyExceptInRange('0', '9');
        return isNumbered ? name[..dash] : name;
    }
}
