using System.Text;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>A file that <see cref="ClusterCa"/> generates. Only a public file can be read by other users.</summary>
internal sealed record CredentialFile(string Path, string Text, bool IsPublic = false)
{
    public static void AddAll(NewFiles target, IEnumerable<CredentialFile> files)
    {
        foreach (CredentialFile file in files)
        {
            if (file.IsPublic) target.AddPublic(file.Path, file.Text);
            else target.Add(file.Path, file.Text);
        }
    }

    /// <summary>Creates or replaces the files in order, each atomically.</summary>
    /// <exception cref="CertificateException">A file cannot be written.</exception>
    public static void ReplaceAll(params IEnumerable<CredentialFile> files)
    {
        foreach ((string path, string text, bool isPublic) in files)
        {
            try
            {
                AtomicFile.DeleteLeftovers(System.IO.Path.GetDirectoryName(path)!);
                AtomicFile.Write(path, Encoding.UTF8.GetBytes(text), durable: true);
                if (isPublic) PlatformFiles.SetMode(path, PlatformFiles.PrivateFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            }
            catch (Exception ex) when (GoErrors.IsFileError(ex))
            {
                throw new CertificateException($"{GoErrors.File("write", path, ex)}. Fix that, and run the command again.");
            }
        }
    }
}
