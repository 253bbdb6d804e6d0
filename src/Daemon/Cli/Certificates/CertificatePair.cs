using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Cli.Certificates;

/// <summary>The paths of a certificate and its key. Existing files are never overwritten.</summary>
/// <param name="CertificatePath">For example, <c>dc1-server-consul-0.pem</c>.</param>
/// <param name="KeyPath">For example, <c>dc1-server-consul-0-key.pem</c>. The file is readable only by its owner.</param>
internal sealed record CertificatePair(string CertificatePath, string KeyPath)
{
    private const int NumberMax = 10_000;

    /// <summary>Returns the pair of file names with the lowest unused numeric suffix.</summary>
    /// <exception cref="CertificateException">All suffixes are in use.</exception>
    public static CertificatePair Free(string prefix)
    {
        for (int number = 0; number <= NumberMax; number++)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"{prefix}-{number}");
            var pair = new CertificatePair(name + ".pem", name + "-key.pem");
            if (!Path.Exists(pair.CertificatePath) && !Path.Exists(pair.KeyPath)) return pair;
        }

        throw new CertificateException("Could not find a filename that doesn't already exist");
    }

    /// <summary>Writes both files or neither, and prints their names.</summary>
    /// <exception cref="CertificateException">A file already exists or cannot be written.</exception>
    public void Save(IssuedCertificate issued, CommandContext context)
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        const UnixFileMode AllUsers = Owner | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        Write(CertificatePath, issued.Certificate, AllUsers);
        try
        {
            Write(KeyPath, issued.Key, Owner);
        }
        catch (CertificateException)
        {
            File.Delete(CertificatePath);
            throw;
        }

        context.Out.WriteLine($"==> Saved {CertificatePath}");
        context.Out.WriteLine($"==> Saved {KeyPath}");
    }

    /// <param name="setting">The flag or argument that names the file.</param>
    /// <exception cref="CertificateException">The file cannot be read.</exception>
    public static string Read(string path, string what, string setting)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex) || ex is ArgumentException)
        {
            throw new CertificateException(
                $"Error reading {what}: {GoErrors.File("open", path, ex)}{FileRemedy.Describe(ex, path, setting)}");
        }
    }

    private static void Write(string path, string text, UnixFileMode mode)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write }.WithMode(mode);
        bool created = false;
        try
        {
            using var file = new FileStream(path, options);
            created = true;
            file.Write(Encoding.UTF8.GetBytes(text));
            DiskSync.SyncFile(file);
            DiskSync.SyncParentDirectory(path);
        }
        catch (IOException error) when (created)
        {
            File.Delete(path);
            throw new CertificateException(GoErrors.File("write", path, error));
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex) || ex is ArgumentException)
        {
            throw new CertificateException(Path.Exists(path) ? $"{path} already exists." : GoErrors.File("open", path, ex));
        }
    }
}
