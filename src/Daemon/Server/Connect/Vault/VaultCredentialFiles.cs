using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>
/// Limits the files that a configuration change may name for Vault's auth method. The leader sends their content to the configured address,
/// so <c>operator:write</c> could otherwise read any file of a server.
/// </summary>
/// <param name="directories">The directories in which container runtimes mount secrets.</param>
internal sealed class VaultCredentialFiles(IReadOnlyList<string> directories)
{
    private const long SizeMax = 5 * 1024 * 1024;
    private const string ServiceAccountDirectory = "kubernetes.io/serviceaccount";

    public static VaultCredentialFiles Default { get; } = new(["/run/secrets", "/var/run/secrets"]);

    /// <summary>Returns the error for the first file that is not allowed, or null. Blocks on the file system.</summary>
    /// <param name="configured">The CA configuration in this server's own files, which may name any path.</param>
    /// <param name="stored">The current CA configuration, whose paths stay allowed for the same Vault.</param>
    public string? Check(CAConfiguration requested, CAConfiguration configured, CAConfiguration stored)
    {
        if (Read(requested) is not { AuthMethod: { } method } settings || method.Validate() is not null) return null;
        VaultSettings? current = Read(stored);
        string[] trusted = [.. GetPaths(Read(configured)), .. GetPaths(current?.Address == settings.Address ? current : null)];
        string[] roots = [.. directories.Select(root => method.IsKubernetes ? $"{root}/{ServiceAccountDirectory}" : root)];
        return GetPaths(settings).Except(trusted).FirstOrDefault(path => !IsSecretFile(path, roots)) is { } denied
            ? $"the Vault auth method's file {GoText.Quote(denied)} must be a file of at most 5 MB below {string.Join(" or ", roots)}, "
                + "or be named by connect.ca_config in the leader's configuration"
            : null;
    }

    /// <summary>Returns null for another provider, and for invalid settings, which the provider rejects before it reads a file.</summary>
    private static VaultSettings? Read(CAConfiguration configuration) =>
        configuration.Provider == CaProviders.Vault && VaultSettings.Read(configuration.Config) is { Error: null } read ? read.Value : null;

    private static IEnumerable<string> GetPaths(VaultSettings? settings) =>
        (settings?.AuthMethod?.Files ?? []).Select(static file => file.Path);

    /// <summary>Every failure has the same result, so that the error does not reveal which other files exist.</summary>
    private static bool IsSecretFile(string path, string[] roots)
    {
        try
        {
            var file = new FileInfo(SymbolicLinks.Resolve(path));
            return file is { Exists: true, Length: <= SizeMax } && roots.Any(
                root => file.FullName.StartsWith(SymbolicLinks.Resolve(root) + Path.DirectorySeparatorChar, StringComparison.Ordinal));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return false;
        }
    }
}
