using System.Globalization;
using System.Net;
using System.Net.Security;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

internal enum ApiProtocol
{
    Http,
    Https,
    Http2,
}

/// <summary>The HTTPS port and the memory of an agent whose heap is three quarters of its container.</summary>
internal sealed class ChartAgent(Agent agent, int httpsPort, int heapMiB)
{
    private long _peakKiB;

    public Agent Agent => agent;

    /// <summary>Returns a client that shares no connection with others, like a program of its own.</summary>
    public Api Connect(ApiProtocol protocol, SslStreamCertificateContext certificate)
    {
        var handler = new SocketsHttpHandler { PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan };
        handler.SslOptions.ClientCertificateContext = certificate;
        // A client agent's certificate comes from the mesh CA.
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, presented, _, _) => presented is not null;
        return new Api(new HttpClient(handler)
        {
            BaseAddress = new Uri(protocol == ApiProtocol.Http ? $"http://{agent.HttpAddress}" : $"https://127.0.0.1:{httpsPort}"),
            DefaultRequestVersion = protocol == ApiProtocol.Http2 ? HttpVersion.Version20 : HttpVersion.Version11,
            Timeout = 10 * Until.Deadline,
        });
    }

    /// <summary>The kernel records no peak of private memory.</summary>
    public void SampleMemory()
    {
        try
        {
            string? line = File.ReadLines($"/proc/{agent.ProcessId}/status")
                .FirstOrDefault(static each => each.StartsWith("RssAnon:", StringComparison.Ordinal));
            if (line is not null) _peakKiB = Math.Max(_peakKiB, long.Parse(line["RssAnon:".Length..^2], CultureInfo.InvariantCulture));
        }
        catch (Exception ex) when (ex is IOException or InvalidOperationException)
        {
            // The agent is restarting.
        }
    }

    /// <summary>The containers are meant neither for a JIT build, nor for the portable platform, which cannot trim the native heap.</summary>
    public void AssertFitsItsContainer()
    {
        long peakMiB = Volatile.Read(ref _peakKiB) >> 10, containerMiB = heapMiB * 4 / 3;
        Assert.NotEqual(0, peakMiB);
        if (!ProgramFile.IsPublished || ProgramFile.IsPortable) return;
        Assert.True(peakMiB < containerMiB, $"{agent.Name} has used {peakMiB} of {containerMiB} MiB.");
    }
}
