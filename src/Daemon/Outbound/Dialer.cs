using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Thrown when a connection cannot be established. The message uses the wording of Consul's errors.</summary>
internal class DialException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>
/// Opens TCP connections for checks. The remaining time is divided among a host's addresses, and if the host has both IPv4 and IPv6
/// addresses, the second family is tried in parallel after a short delay. One dead address therefore cannot use up the whole timeout.
/// </summary>
internal static class Dialer
{
    /// <summary>The timeout for callers that do not supply one.</summary>
    private static readonly TimeSpan DefaultTime = TimeSpan.FromSeconds(30);

    /// <summary>The minimum timeout per address, if that much time remains.</summary>
    private static readonly TimeSpan ShareMin = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CapacityBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SecondFamilyDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>Connects to a host. Throws <see cref="DialException"/> on any failure other than cancellation by the caller.</summary>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        using Deadline deadline = new Deadline(TimeSpan.MaxValue, cancellation).Within(DefaultTime);
        try
        {
            return await ConnectAsync(host, port, deadline).ConfigureAwait(false);
        }
        catch (DialException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
    }

    /// <summary>Connects to a host before the deadline. Throws <see cref="DialException"/>.</summary>
    /// <param name="policy">Limits the addresses that are dialed; null for no limit.</param>
    public static async Task<Socket> ConnectAsync(string host, int port, Deadline deadline, AddressPolicy? policy = null)
    {
        if (port > ushort.MaxValue) throw new DialException($"dial tcp: address {port}: invalid port");
        // An empty host means localhost.
        string? name = host.Length == 0 ? $":{port}" : null;
        IReadOnlyList<IPAddress> addresses = host.Length == 0 ? [IPAddress.Loopback]
            : await ResolveAsync(host, deadline.Token, policy is null ? null : NameResolver.ExternalChecks).ConfigureAwait(false);
        // The policy sees the resolved addresses, because a second lookup could return others.
        if (policy is not null) addresses = policy.Filter(name ?? host, addresses);
        return await ConnectAsync([.. addresses.Select(address => new IPEndPoint(address, port))], deadline, name).ConfigureAwait(false);
    }

    /// <summary>Connects to the first address that accepts. If all fail, throws the first address's error.</summary>
    /// <param name="name">The target name for error messages; null to use each address.</param>
    internal static async Task<Socket> ConnectAsync(IReadOnlyList<IPEndPoint> targets, Deadline deadline, string? name = null)
    {
        AddressFamily family = targets[0].AddressFamily;
        IPEndPoint[] first = [.. targets.Where(target => target.AddressFamily == family)];
        IPEndPoint[] second = [.. targets.Where(target => target.AddressFamily != family)];
        if (second.Length == 0) return await ConnectInTurnAsync(first, deadline, name).ConfigureAwait(false);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        deadline = new Deadline(deadline.Left, end.Token);
        Task<Socket> primary = ConnectInTurnAsync(first, deadline, name);
        await Task.WhenAny(primary, Task.Delay(SecondFamilyDelay, end.Token)).ConfigureAwait(false);
        if (primary.IsCompletedSuccessfully) return await primary.ConfigureAwait(false);
        Task<Socket> fallback = ConnectInTurnAsync(second, deadline, name);
        Task<Socket> winner = await Task.WhenAny(primary, fallback).ConfigureAwait(false);
        Task<Socket> other = winner == primary ? fallback : primary;
        if (!winner.IsCompletedSuccessfully)
        {
            await Task.WhenAny(other).ConfigureAwait(false);
            _ = fallback.Exception;
            // If both fail, the first family's error is the more useful.
            return await (other.IsCompletedSuccessfully ? other : primary).ConfigureAwait(false);
        }

        await end.CancelAsync().ConfigureAwait(false);
        _ = CloseAsync(other);
        return await winner.ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the peer's address. If the peer has already reset the connection, closes the socket and throws <see cref="DialException"/>.
    /// </summary>
    public static IPEndPoint GetRemoteEndPoint(Socket socket)
    {
        try
        {
            return (IPEndPoint)socket.RemoteEndPoint!;
        }
        catch (SocketException error)
        {
            socket.Dispose();
            throw new DialException($"dial tcp: {Describe(SocketError.ConnectionReset)}", error);
        }
    }

    /// <summary>
    /// Splits <c>host:port</c> or <c>[v6]:port</c>; the port may be a service name. Returns false and an error message on failure.
    /// </summary>
    public static bool TrySplit(string target, out string host, out int port, out string error)
    {
        port = 0;
        error = "";
        // The target may be a URL by mistake.
        if (HostPort.Divide(target, out host, out string text) is { } problem)
            error = $"dial tcp: address {Secrets.RedactUrl(target)}: {problem}";
        else if (text.Length > 0 && !int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out port))
        {
            if (!ServicePorts.TryFind(text, out port)) error = $"dial tcp: address tcp/{Secrets.RedactUrl(text)}: unknown port";
        }
        else if (port is < 0 or > ushort.MaxValue) error = $"dial tcp: address {text}: invalid port";

        return error.Length == 0;
    }

    public static string Describe(SocketError error) => error switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.ConnectionReset => "connection reset by peer",
        SocketError.HostUnreachable => "no route to host",
        SocketError.NetworkUnreachable => "network is unreachable",
        SocketError.TimedOut => "connection timed out",
        SocketError.AccessDenied => "permission denied",
        SocketError.AddressNotAvailable => "cannot assign requested address",
        SocketError.TooManyOpenSockets => "too many open files",
        SocketError.Shutdown => "broken pipe",
        _ => new SocketException((int)error).Message.ToLowerInvariant(),
    };

    /// <param name="resolver">Null for the resolver of local checks.</param>
    internal static async Task<IReadOnlyList<IPAddress>> ResolveAsync(
        string host, CancellationToken deadline, NameResolver? resolver = null)
    {
        try
        {
            // The system resolver parses short and octal forms as IP addresses, but Consul treats them as host names.
            if (HostPort.IsLooseIp(host)) throw new DialException($"dial tcp: lookup {host}: no such host");
            NameLookupResult result = await (resolver ?? NameResolver.Checks).ResolveAsync(host, deadline).ConfigureAwait(false);
            return result.Error is null ? result.Addresses : throw new DialException($"dial tcp: {result.Error}");
        }
        catch (OperationCanceledException error)
        {
            throw new DialException($"dial tcp: lookup {host}: i/o timeout", error);
        }
    }

    private static async Task<Socket> ConnectInTurnAsync(IPEndPoint[] targets, Deadline deadline, string? name)
    {
        DialException? ex = null;
        for (int i = 0; i < targets.Length && !deadline.Token.IsCancellationRequested; i++)
        {
            TimeSpan share = deadline.Left / (targets.Length - i);
            if (share < ShareMin) share = ShareMin;
            try
            {
                using Deadline turn = deadline.Within(share);
                return await ConnectAsync(targets[i], name, turn.Token).ConfigureAwait(false);
            }
            catch (DialException error)
            {
                ex ??= error;
            }
        }

        throw ex ?? new DialException($"dial tcp {name ?? targets[0].ToString()}: i/o timeout");
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint target, string? name, CancellationToken deadline)
    {
        Socket? socket = null;
        try
        {
            // Wait for a free file descriptor: many checks may have started together while descriptors were still available.
            while (!OpenFiles.OfProcess.HasCapacity(ConnectionUse.Client))
                await Task.Delay(CapacityBackoff, deadline).ConfigureAwait(false);
            socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(target, deadline).ConfigureAwait(false);
            return socket;
        }
        catch (SocketException error)
        {
            socket?.Dispose();
            throw new DialException($"dial tcp {name ?? target.ToString()}: connect: {Describe(error.SocketErrorCode)}", error);
        }
        catch (OperationCanceledException error)
        {
            socket?.Dispose();
            throw new DialException($"dial tcp {name ?? target.ToString()}: i/o timeout", error);
        }
    }

    /// <summary>Closes the connection of the losing attempt, which may still succeed.</summary>
    private static async Task CloseAsync(Task<Socket> connecting)
    {
        try
        {
            (await connecting.ConfigureAwait(false)).Dispose();
        }
        catch (DialException)
        {
            // The result of the losing attempt is not needed.
        }
    }
}
