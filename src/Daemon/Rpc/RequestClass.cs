namespace Consul.Fast.Daemon.Rpc;

/// <summary>The limit in <c>limits.request_limits</c> that a request counts against.</summary>
internal enum RequestClass
{
    /// <summary>For status and operator RPCs, so that an overloaded cluster can be inspected and repaired.</summary>
    Exempt,
    Read,
    Write,
}
