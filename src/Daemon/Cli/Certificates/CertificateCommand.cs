using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Certificates;

/// <summary>Base class for commands that create certificates. They do not contact an agent.</summary>
internal abstract class CertificateCommand : FlagCommand
{
    /// <summary>The placeholder for the domain in the default CA file names.</summary>
    private const string DomainMark = "#DOMAIN#";

    protected override string FlagErrorPrefix => "Failed to parse args: ";

    protected override bool UsesCryptography => true;

    protected override bool UsesSystemCas(CommandContext context) => false;

    protected sealed override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        try
        {
            Make(arguments, context);
            return Task.FromResult(ExitCode.Success);
        }
        catch (CertificateException ex)
        {
            return Task.FromResult(context.Fail(ex.Message));
        }
    }

    /// <exception cref="CertificateException">The command failed. The message is shown to the user.</exception>
    protected abstract void Make(string[] arguments, CommandContext context);

    protected Flag<string> CaFlag() => Flags.String(
        "ca", $"The file with the signing CA's certificate. {DomainMark} is replaced with the domain.", $"{DomainMark}-agent-ca.pem");

    protected Flag<string> CaKeyFlag() => Flags.String(
        "key", $"Path to the CA private key. {DomainMark} is replaced with the domain.", $"{DomainMark}-agent-ca-key.pem");

    /// <summary>Loads the CA and prints the names of its files.</summary>
    /// <param name="warning">A warning to print first, or null.</param>
    protected static SigningCa Open(
        string certificate, string key, string domain, CommandContext context, string? warning = null)
    {
        if (certificate.Length == 0) throw new CertificateException("Please provide the ca");
        if (key.Length == 0) throw new CertificateException("Please provide the key");
        certificate = certificate.Replace(DomainMark, domain, StringComparison.Ordinal);
        key = key.Replace(DomainMark, domain, StringComparison.Ordinal);
        string certificatePem = CertificatePair.Read(certificate, "CA", "-ca, or create a CA with \"tls ca create\"");
        string keyPem = CertificatePair.Read(key, "CA key", "-key");
        if (warning is not null) context.Out.WriteLine(warning);
        SigningCa ca = SigningCa.Read(certificatePem, keyPem);
        context.Out.WriteLine($"==> Using {certificate} and {key}");
        return ca;
    }

    /// <summary>Warns if the CA expires before the new certificate, which becomes unusable at that point.</summary>
    protected static void WarnOfEnd(SigningCa ca, long days, CommandContext context)
    {
        if (ca.NotAfter >= DateTime.UtcNow.AddDays(days)) return;
        context.Error.WriteLine($"==> WARNING: the CA expires before the certificate, at {ca.NotAfter:u}");
    }
}
