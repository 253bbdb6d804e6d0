using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>The file that persists what the servers issued to a client agent, including secrets. Readable only by its owner.</summary>
/// <param name="kind"><c>auto-config</c> or <c>auto-encrypt</c>. Both use the format of Consul's <c>auto-config.json</c>.</param>
internal sealed class AutoConfigFile(string dataDirectory, string kind = "auto-config")
{
    public string Path { get; } = System.IO.Path.Combine(dataDirectory, $"{kind}.json");

    /// <summary>Returns the persisted settings, roots, certificate and key, or null if the file does not exist.</summary>
    /// <exception cref="ConfigException">The file is unreadable or corrupt.</exception>
    public AutoConfigResponse? Read()
    {
        if (!System.IO.Path.Exists(Path)) return null;
        try
        {
            AutoConfigResponse persisted = AutoConfigJson.Decode(File.ReadAllBytes(Path), out string error) ?? throw Damaged(error);
            if (persisted is not { Config: not null, CaRoots: not null, Certificate: { } issued })
                throw Damaged("Config, CARoots or Certificate is missing");
            using X509Certificate2 certificate = CertificateText.Read(issued.CertPem);
            using SigningKey key = SigningKey.Read(issued.PrivateKeyPem);
            return key.BelongsTo(certificate) ? persisted : throw Damaged("the private key does not match the certificate");
        }
        catch (CertificateException ex)
        {
            throw Damaged(ex.Message);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new ConfigException($"failed to load persisted {kind} data: {GoErrors.File("open", Path, ex)}", ex);
        }
    }

    /// <summary>Writes the file. On failure, leaves the old file in place and returns the error; otherwise returns null.</summary>
    public string? Write(AutoConfigResponse received)
    {
        try
        {
            AtomicFile.Write(Path, AutoConfigJson.Encode(received), durable: true);
            return null;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return GoErrors.File("open", Path, ex);
        }
    }

    private ConfigException Damaged(string cause) =>
        new($"failed to decode persisted {kind} data: {cause}; remove {Path} to ask the servers again");
}
