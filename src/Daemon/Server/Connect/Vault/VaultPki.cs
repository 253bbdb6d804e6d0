using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>The requests that the root mount and the intermediate mount share. All throw <see cref="VaultException"/>.</summary>
internal sealed class VaultPki(VaultSession session, VaultMount mount)
{
    /// <summary>Generating an RSA key can take much longer than other requests.</summary>
    private static readonly TimeSpan s_generateTimeout = TimeSpan.FromMinutes(1);

    private readonly VaultMount _mounts = new("sys/mounts", mount.Namespace);

    /// <summary>Returns the default issuer's certificate; empty if the mount has none, and null if there is no mount.</summary>
    public async Task<string?> ReadCertificateAsync()
    {
        try
        {
            return (await session.SendAsync(VaultRequest.Get(mount, "ca/pem"))).Text.Trim();
        }
        catch (VaultException ex) when (ex.IsNotFound || ex.IsDenied)
        {
            // This path needs no permission if the mount exists.
            return null;
        }
    }

    /// <param name="role"><c>root</c> or <c>intermediate</c>.</param>
    public Task MountAsync(string role, TimeSpan lifetime)
    {
        VaultRequest request = VaultRequest.Put(
            _mounts, mount.Path, new("type", "pki"), new("description", $"{role} CA backend for Consul Connect"),
            new("config", new FreeMap([new("max_lease_ttl", GoDuration.Format(lifetime))])));
        return session.SendAsync(request with { Method = HttpMethod.Post });
    }

    public Task TuneAsync(TimeSpan lifetime)
    {
        VaultRequest request = VaultRequest.Put(_mounts, mount.Path + "/tune", [new("max_lease_ttl", GoDuration.Format(lifetime))]);
        return session.SendOptionalAsync(request with { Method = HttpMethod.Post });
    }

    public Task UnmountAsync() => session.SendAsync(VaultRequest.Delete(_mounts, mount.Path));

    /// <summary>Generates a key that never leaves Vault.</summary>
    /// <param name="role"><c>root</c> or <c>intermediate</c>.</param>
    public Task<VaultResponse> GenerateAsync(
        string role, ProviderSettings settings, string clusterId, bool isPrimary, params KeyValuePair<string, object?>[] fields)
    {
        VaultRequest request = VaultRequest.Put(
            mount, role + "/generate/internal",
            [
                new("common_name", CommonNames.ForCa(CaProviders.Vault, CommonNames.NewUnique(), clusterId, isPrimary)),
                new("uri_sans", new SpiffeSigning(clusterId).ToString()), new("key_type", settings.KeyType),
                new("key_bits", (long)settings.KeyBits), .. fields,
            ]);
        return session.SendAsync(request with { Timeout = s_generateTimeout });
    }
}
