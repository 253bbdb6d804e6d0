using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Caches the leaf certificates of local services. Private keys are generated locally and never sent to the servers. Each certificate is
/// cached and renewed for as long as it is requested. Thread safe.
/// </summary>
/// <param name="cache">Provides the CA roots and reports changes to them.</param>
/// <param name="datacenter">The agent's datacenter.</param>
internal sealed class LeafCertificates(AgentCache cache, string datacenter, TimeProvider time)
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan s_errorBackoff = TimeSpan.FromSeconds(1);

    /// <summary>Timers do not follow a step of the wall clock, so a waiting request checks its certificate at this interval.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(30);

    private readonly LogThrottle _clockLog = LogThrottle.OncePer(TimeSpan.FromMinutes(10), time);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _leaves = new(StringComparer.Ordinal);
    private DateTimeOffset _cleanedAt = time.GetUtcNow();

    /// <summary>How long a certificate stays cached after its last request.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromHours(72);

    /// <summary>Limits the signing requests in flight; null for no limit.</summary>
    public SigningQueue? Signings { get; init; }

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Returns the certificate with its private key.</summary>
    public async ValueTask<CacheResult<IssuedCert>> GetAsync(LeafRequest request)
    {
        CachedLeaf leaf = await OpenAuthorizedAsync(request);
        CacheResult<IssuedCert> result = await ReadAsync(leaf, request);
        if (request.MinIndex == 0 || result.Result.Error is not null) return result;
        CachedLeaf current = await OpenAuthorizedAsync(request);
        return current == leaf ? result : await ReadAsync(current, request with { MinIndex = 0 });
    }

    /// <summary>Adds a certificate that was obtained elsewhere, so that it is renewed like the others.</summary>
    public void Keep(LeafRequest request, IssuedCert certificate)
    {
        CachedLeaf leaf = Open(request.Key).Leaf;
        lock (leaf.Gate) leaf.Renewal.Accept(certificate, GetCaId(certificate), time.GetUtcNow(), Random.Shared.NextDouble());
    }

    /// <summary>
    /// Returns the request's certificate. All tokens that the CA would accept share it, because a new certificate makes Envoy close the
    /// service's connections. Any other token loses its certificate when its permissions change; the CA then decides whether to issue one.
    /// </summary>
    private async ValueTask<CachedLeaf> OpenAuthorizedAsync(LeafRequest request)
    {
        ResolvedToken? caller = request is { Service: "", IsMeshGateway: false }
            ? null : await cache.Authorizer.ResolveAsync(request.Token, request.Datacenter);
        lock (_gate)
        {
            Entry entry = Open(request.Key);
            if (caller is null) return entry.Leaf;
            bool mayWrite = request.IsMeshGateway
                ? caller.Authorizer.MayWrite(AccessResource.Mesh) : caller.Authorizer.MayWrite(AccessResource.Service, request.Service);
            // Without a resolved token, as with ACLs that are disabled only on this agent, the permission has not been verified.
            if (mayWrite && caller.Token is not null) entry.Leaf = Open(request.SharedKey, entry.Leaf).Leaf;
            else if (!mayWrite && !DeliveryAuthorizer.MayDeliver(entry.PermissionsVersion, caller)) entry.Leaf = new CachedLeaf();
            entry.PermissionsVersion = caller.PermissionsVersion;
            return entry.Leaf;
        }
    }

    private async ValueTask<CacheResult<IssuedCert>> ReadAsync(CachedLeaf leaf, LeafRequest request)
    {
        bool waits = request.MinIndex > 0;
        lock (leaf.Gate)
        {
            // A blocking request keeps the certificate up to date, so it need not be checked again.
            if (!waits && leaf is { Waiting: > 0, Renewal.Certificate: { } present })
                return new CacheResult<IssuedCert>(present, IsHit: true, time.GetUtcNow() - leaf.Renewal.FetchedAt);
            if (waits) leaf.Waiting++;
        }

        try
        {
            return new CacheResult<IssuedCert>(await FollowAsync(leaf, request), IsHit: false, default);
        }
        finally
        {
            if (waits)
            {
                lock (leaf.Gate) leaf.Waiting--;
            }
        }
    }

    private async ValueTask<RpcResult<IssuedCert>> FollowAsync(CachedLeaf leaf, LeafRequest request)
    {
        long start = time.GetTimestamp();
        TimeSpan limit = request.Wait > TimeSpan.Zero && request.Wait < s_longestWait ? request.Wait : s_longestWait;
        ulong seen = 0;
        TimeSpan delay = TimeSpan.Zero;
        while (true)
        {
            RpcResult<IndexedCARoots> roots = await RootsAsync(request, seen, delay);
            IssuedCert? present;
            DateTimeOffset due;
            DateTimeOffset now = time.GetUtcNow();
            lock (leaf.Gate)
            {
                present = leaf.Renewal.Certificate;
                string authority = roots.Error is null ? roots.Value.FindActive()?.SigningKeyId ?? "" : "";
                due = leaf.Renewal.DueAt(authority, now, Random.Shared.NextDouble(), atOnce: request.MinIndex == 0);
            }

            if (roots.Error is { } unknown && present is null) return RpcResult<IssuedCert>.Fail(unknown);
            if (due <= now && roots.Error is null)
            {
                RpcResult<IssuedCert> signed =
                    await leaf.FetchAsync(request.Token, () => SignAsync(leaf, request, roots.Value.TrustDomain));
                if (signed.Error is null || present is null || !MayStay(signed.Error, present)) return signed;
                due = now + s_errorBackoff;
            }

            TimeSpan left = limit - time.GetElapsedTime(start);
            bool isNew = present!.ModifyIndex > request.MinIndex;
            if (isNew || left <= TimeSpan.Zero || request.Cancellation.IsCancellationRequested) return present;
            if (roots.Error is not null) await time.SleepAsync(s_errorBackoff, request.Cancellation);
            seen = roots.Error is null ? Math.Max(roots.Meta.Index, 1) : 0;
            delay = due - now < left ? due - now : left;
            delay = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, TimeSpan.TicksPerMillisecond, s_checkInterval.Ticks));
        }
    }

    /// <summary>
    /// Returns whether to keep serving the old certificate after an error. An unexpired certificate is better than none, unless ACLs denied
    /// the request.
    /// </summary>
    private bool MayStay(string error, IssuedCert present) =>
        !RpcErrors.IsAclDenied(error) && present.ValidBefore.ToUtc() > time.GetUtcNow().UtcDateTime;

    /// <param name="seen">The index to block on; 0 to return the current roots.</param>
    /// <param name="wait">The maximum wait time.</param>
    private ValueTask<RpcResult<IndexedCARoots>> RootsAsync(LeafRequest request, ulong seen, TimeSpan wait) => cache.RootsAsync(new()
    {
        Datacenter = request.Datacenter,
        MinQueryIndex = seen,
        MaxQueryTime = wait,
        Cancellation = request.Cancellation,
    });

    private async Task<RpcResult<IssuedCert>> SignAsync(CachedLeaf leaf, LeafRequest request, string trustDomain)
    {
        string requested = request.Datacenter.Length > 0 ? request.Datacenter : datacenter;
        SpiffeId id = request.IsMeshGateway ? new SpiffeMeshGateway(trustDomain, requested)
            : request.Node.Length > 0 ? new SpiffeAgent(trustDomain, requested, request.Node)
            : new SpiffeService(trustDomain, requested, request.Service);
        if (Signings is not null) await Signings.EnterAsync(request.Service);
        try
        {
            using SigningKey key = SigningKey.Create();
            var call = new CASignRequest
            {
                Datacenter = requested,
                Csr = SigningRequest.Create(id, key, request.DnsNames, request.Addresses),
                Token = request.Token,
            };
            RpcResult<IssuedCert> signed = await cache.Services.CallAsync(ConnectCaMethods.Sign, call);
            lock (leaf.Gate)
            {
                if (signed.Error is null) return Accept(leaf.Renewal, id, signed.Value with { PrivateKeyPem = key.Export() });
                if (ConnectCaMethods.IsRateLimited(signed.Error))
                    leaf.Renewal.PutOff(time.GetUtcNow(), Random.Shared.NextDouble());
                return signed;
            }
        }
        catch (CertificateException ex)
        {
            return RpcResult<IssuedCert>.Fail(ex.Message);
        }
        finally
        {
            Signings?.Leave();
        }
    }

    /// <summary>Requires the leaf's lock.</summary>
    private RpcResult<IssuedCert> Accept(LeafRenewal renewal, SpiffeId id, IssuedCert certificate)
    {
        (string caId, DateTimeOffset now) = (GetCaId(certificate), time.GetUtcNow());
        if (!renewal.IsUseless(certificate, caId, now))
        {
            renewal.Accept(certificate, caId, now, Random.Shared.NextDouble());
            return certificate;
        }

        renewal.Discard(now, Random.Shared.NextDouble());
        if (_clockLog.ShouldLog()) CertificateLog.LeafNotValidYet(Logger, id.ToString(), renewal.Certificate!.ValidAfter.ToUtc());
        return RpcResult<IssuedCert>.Fail("the new certificate is not valid yet");
    }

    private static string GetCaId(IssuedCert issued) => CertificateDer.Read(issued.CertPem).AuthorityKeyId;

    /// <param name="initial">The certificate of a new entry; null for none.</param>
    private Entry Open(string key, CachedLeaf? initial = null)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            if (now - _cleanedAt > TimeSpan.FromHours(1))
            {
                foreach ((string old, _) in _leaves.Where(one => now - one.Value.RequestedAt > Retention).ToArray()) _leaves.Remove(old);
                _cleanedAt = now;
            }

            if (!_leaves.TryGetValue(key, out Entry? entry)) _leaves.Add(key, entry = new Entry { Leaf = initial ?? new CachedLeaf() });
            entry.RequestedAt = now;
            return entry;
        }
    }

    /// <summary>Refers to the certificate for one cache key. Guarded by the cache's lock.</summary>
    private sealed class Entry
    {
        public required CachedLeaf Leaf { get; set; }

        public DateTimeOffset RequestedAt { get; set; }

        /// <summary>The token's permissions at the last request; null if they were unknown.</summary>
        public string? PermissionsVersion { get; set; }
    }
}
