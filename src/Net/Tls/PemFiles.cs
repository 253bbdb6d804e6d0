using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// Loads certificates and keys from PEM files. Errors use Consul's wording where it exists, followed by the configuration key and the fix.
/// </summary>
public sealed class PemFiles(TlsSettings settings)
{
    private const string CertificateLabel = "CERTIFICATE";

    /// <summary>Key algorithms that Go's TLS library supports but this platform's does not.</summary>
    private static readonly Dictionary<string, string> Unsupported = new(StringComparer.Ordinal)
    {
        ["1.3.101.112"] = "Ed25519",
        ["1.3.101.113"] = "Ed448",
    };

    /// <summary>Loads the CAs from one file, or from all files under a directory in name order.</summary>
    public bool TryLoadCaCertificates(X509Certificate2Collection caCertificates, out string? error)
    {
        if (settings.CaFile.Length > 0) return TryAddCaCertificates(settings.CaFile, "ca_file", caCertificates, out error);
        error = null;
        if (settings.CaPath.Length == 0) return true;
        string[] files;
        try
        {
            files = FilesBelow(settings.CaPath);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            error = $"lstat {settings.CaPath}: {GoErrors.Reason(exception)}{Correct("ca_path")}";
            return false;
        }

        foreach (string path in files)
        {
            if (!TryAddCaCertificates(path, "ca_path", caCertificates, out error)) return false;
        }

        if (files.Length == 0) error = $"Error loading from CAPath: no CAs found{Correct("ca_path")}";
        return error is null;
    }

    /// <summary>Loads the certificate with its key, and the other certificates in the same file.</summary>
    public bool TryLoadKeyPair(out X509Certificate2? certificate, X509Certificate2Collection others, out string? error)
    {
        certificate = null;
        if (settings.AutoConfigCertificates is { Certificate.Length: > 0 } certificates)
            error = Join(certificates.Certificate, certificates.Key, out certificate, others);
        else if (TryRead(settings.CertFile, "cert_file", out string certText, out error)
            && TryRead(settings.KeyFile, "key_file", out string keyText, out error))
        {
            error = Join(certText, keyText, out certificate, others);
        }

        if (error is null) return true;
        error = $"Failed to load cert/key pair: {error}";
        return false;
    }

    /// <summary>Returns a hash that changes whenever any of the files is modified, added or removed.</summary>
    public string Fingerprint()
    {
        string[] paths = Array.FindAll(
            [settings.CaFile, settings.CertFile, settings.KeyFile, .. FilesBelowOrNone(settings.CaPath)], static path => path.Length > 0);
        // The first hash loads OpenSSL, which an agent without certificates may never need.
        if (paths.Length == 0) return "";
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (string path in paths)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(path));
            hash.AppendData(ReadOrNothing(path));
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private string? Join(string certText, string keyText, out X509Certificate2? certificate, X509Certificate2Collection others)
    {
        certificate = null;
        try
        {
            others.ImportFromPem(certText);
            if (others.Count == 0) return $"tls: failed to find any PEM data in certificate input{Correct("cert_file")}";
            if (!PemEncoding.TryFind(keyText, out _)) return $"tls: failed to find any PEM data in key input{Correct("key_file")}";
            if (Unsupported.TryGetValue(others[0].GetKeyAlgorithm(), out string? algorithm))
            {
                return $"tls: certificates with {algorithm} keys are not supported on this platform (set {Key("cert_file")} and "
                    + $"{Key("key_file")} to one with an ECDSA or RSA key, as \"tls cert create\" makes it)";
            }

            if (keyText.Contains("ENCRYPTED", StringComparison.Ordinal))
            {
                return $"tls: the private key is encrypted (write the file of {Key("key_file")} without a passphrase)";
            }

            others.RemoveAt(0);
            certificate = X509Certificate2.CreateFromPem(certText, keyText);
            return null;
        }
        catch (Exception exception) when (PemText.IsKeyError(exception))
        {
            Exception cause = exception.InnerException ?? exception;
            return cause is ArgumentException || others.Count > 0
                ? $"tls: private key does not match public key ({Key("cert_file")} and {Key("key_file")} belong to different certificates)"
                : $"tls: {cause.Message}{Correct("cert_file")}";
        }
    }

    private bool TryAddCaCertificates(string path, string key, X509Certificate2Collection caCertificates, out string? error)
    {
        if (!TryRead(path, key, out string text, out string? cause))
        {
            error = $"Error loading from {path}: {cause}";
            return false;
        }

        int before = caCertificates.Count;
        foreach (PemPart part in PemPart.All(text))
        {
            // As in Consul, skip blocks that are not certificates or cannot be parsed.
            if (part.Label != CertificateLabel) continue;
            try
            {
                caCertificates.Add(X509CertificateLoader.LoadCertificate(part.Data));
            }
            catch (CryptographicException)
            {
                continue;
            }
        }

        // Unlike Consul, don't print the file's content: if the path mistakenly points to the key, that would log a secret.
        error = caCertificates.Count == before ? $"failed to parse PEM {path}{Correct(key)}" : null;
        return error is null;
    }

    private string Key(string name) => settings.GetKey(name);

    /// <summary>Returns the parenthesized hint that names the configuration key to fix, with a leading space.</summary>
    private string Correct(string name) => $" (correct {Key(name)})";

    private static string[] FilesBelow(string directory)
    {
        string[] files = Directory.GetFiles(directory, "*", SearchOption.AllDirectories);
        Array.Sort(files, StringComparer.Ordinal);
        return files;
    }

    private static string[] FilesBelowOrNone(string directory)
    {
        try
        {
            return directory.Length == 0 ? [] : FilesBelow(directory);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static byte[] ReadOrNothing(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [];
        }
    }

    private bool TryRead(string path, string key, out string text, out string? error)
    {
        text = "";
        error = null;
        try
        {
            text = File.ReadAllText(path);
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            error = GoErrors.File("open", path, exception) + FileRemedy.Describe(exception, path, Key(key));
            return false;
        }
    }
}
