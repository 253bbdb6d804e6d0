using System.Buffers;
using BenchmarkDotNet.Attributes;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures the ACL overhead of a read: resolving the token, checking a permission, and filtering a list.</summary>
[MemoryDiagnoser]
public class AccessBenchmarks : IDisposable
{
    private const string Secret = "5ecf2c5c-2b0b-4b8c-9a0b-0123456789ab";
    private const string PolicyId = "aaaaaaaa-0000-4000-8000-000000000003";
    private const string Rules = """
        key_prefix "app/" { policy = "read" }
        key "app/secret" { policy = "deny" }
        service_prefix "" { policy = "read" }
        service "service-7" { policy = "deny" }
        """;

    private readonly TimerWheel _timers = new(TimeProvider.System);
    private readonly ServiceTags[] _services = [.. Enumerable.Range(0, 1000).Select(static i => new ServiceTags($"service-{i}", []))];
    private readonly byte[] _key = "app/42/42"u8.ToArray();
    private LocalTokenResolver _tokens = null!;

    [GlobalSetup]
    public void Setup()
    {
        var store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        var token = new AclToken { AccessorId = PolicyId, SecretId = Secret, Policies = [new AclLink(PolicyId)] };
        LogEntry[] entries =
        [
            Entry(1, new AclPolicySetRequest([new AclPolicy { Id = PolicyId, Name = "p", Rules = Rules }]), CommandCodec.Encode),
            Entry(2, new AclTokenSetRequest { Tokens = [token] }, CommandCodec.Encode),
        ];
        store.Apply(entries, new object?[entries.Length]);
        var config = new AgentConfig { Acl = new AclConfig { Enabled = true, DefaultPolicy = "deny" } };
        _tokens = new LocalTokenResolver(config, store, static () => "", TimeProvider.System, NullLogger.Instance);
    }

    [GlobalCleanup]
    public void Dispose()
    {
        _timers.Dispose();
        GC.SuppressFinalize(this);
    }

    [Benchmark]
    public int MayReadKey() => _tokens.Resolve(Secret).Authorizer.MayReadKey(_key) ? 1 : 0;

    [Benchmark]
    public int FilterThousandServices() => new ReplyFilter(_tokens.Resolve(Secret).Authorizer, NullLogger.Instance).Services(_services).Count;

    private static LogEntry Entry<T>(ulong index, T request, Action<T, IBufferWriter<byte>> encode)
    {
        var output = new ArrayBufferWriter<byte>();
        encode(request, output);
        return new LogEntry(index, 1, EntryType.Command, output.WrittenSpan.ToArray());
    }
}
