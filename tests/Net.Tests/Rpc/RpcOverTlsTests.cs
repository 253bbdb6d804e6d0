using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>Tests RPCs over TLS: pooled RPCs with the dialer's certificate, and one-shot insecure RPCs without a certificate.</summary>
public sealed class RpcOverTlsTests : IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;
    private readonly LoopbackServer _server;
    private readonly RpcPool _pool;

    public RpcOverTlsTests()
    {
        _certificate = _ca.Server();
        _files = TlsFiles.With(_ca, _certificate);
        _server = new LoopbackServer(_files.Load());
        var dialer = new TcpDialer(_files.Load(static settings => settings with { VerifyOutgoing = true }));
        _pool = new RpcPool(new RpcDialer(dialer), new RpcPoolSettings { Datacenter = "dc1" }, _timers, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _pool.DisposeAsync();
        await _server.DisposeAsync();
        _files.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
        _timers.Dispose();
    }

    [Fact]
    public async Task Pooled_calls_go_through_one_connection()
    {
        byte[] value = new byte[500_000];
        new Random(2).NextBytes(value);
        for (int i = 0; i < 3; i++)
        {
            RpcResponse<byte[]> response = await _pool.CallAsync(_server.Address, TestMethods.EchoCall, value).InTimeAsync();
            Assert.Null(response.Error);
            Assert.Equal(value, response.Value);
        }

        Assert.Equal(1, _server.Accepted);
    }

    [Fact]
    public async Task An_insecure_call_uses_a_dedicated_connection()
    {
        for (int i = 1; i <= 2; i++)
        {
            RpcResponse<byte[]> response = await _pool.CallInsecureAsync(_server.Address, TestMethods.EchoCall, [1, 2]).InTimeAsync();
            Assert.Null(response.Error);
            Assert.Equal([1, 2], response.Value);
            Assert.Equal(i, _server.Accepted);
        }
    }

    [Fact]
    public async Task Insecure_call_errors_have_the_rpcinsecure_prefix()
    {
        byte[] text = "Auto Config is disabled"u8.ToArray();
        RpcResponse<byte[]> rejected = await _pool.CallInsecureAsync(_server.Address, TestMethods.FailCall, text).InTimeAsync();
        Assert.Equal((RpcOutcome.Rejected, "rpcinsecure error making call: Auto Config is disabled"), (rejected.Outcome, rejected.Error));
        await using var plain = new LoopbackServer();
        RpcResponse<byte[]> unreachable = await _pool.CallInsecureAsync(plain.Address, TestMethods.FailCall, text).InTimeAsync();
        Assert.Equal(RpcOutcome.NotSent, unreachable.Outcome);
        Assert.StartsWith("rpcinsecure error establishing connection: ", unreachable.Error, StringComparison.Ordinal);
    }
}
