using System.Net.Sockets;
using System.Security;

namespace Consul.Fast.Fuzz.Instrumentation;

/// <summary>The copies of the product call one of these methods before every call that would leave the process.</summary>
public static class Guards
{
    public static void DenyConnect() => throw new SocketException((int)SocketError.ConnectionRefused);

    public static void DenyLookup() => throw new SocketException((int)SocketError.HostNotFound);

    public static void DenyHttp() => throw new HttpRequestException("the fuzzer denies outgoing requests");

    /// <summary>Scripts are disabled in the fuzzed agent, so this exception is a finding.</summary>
    public static void DenyExecution() => throw new SecurityException("an input tried to start a program");
}
