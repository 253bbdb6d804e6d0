using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Enrollment;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Host;

/// <summary>Configuration checks that run at agent startup, but not when the configuration is merely loaded.</summary>
internal static class StartupChecks
{
    private const int MinProtocol = 2;
    private const int MaxProtocol = 3;

    /// <exception cref="ConfigException">The agent cannot run with this configuration.</exception>
    public static void Check(AgentConfig config)
    {
        if (config.Acl.DefaultPolicy is not ("allow" or "deny"))
        {
            throw new ConfigException($"unexpected ACL default policy value of \"{config.Acl.DefaultPolicy}\"");
        }

        CheckOpenSsl();
        CheckProtocol(config.Node.Protocol);
        if (IntroTokens.Check(config.AutoConfig) is { } fault) throw new ConfigException(fault);
        if (InitialTokens.Check(config.Acl) is { } error) throw new ConfigException(error);
        // Load the certificates early: like Consul, the agent reports unusable certificates before other errors.
        _ = AgentTls.Load(config, NullLogger.Instance);
        if (config.Server.Enabled) ServerStorage.CheckOwner(config);
    }

    /// <summary>The runtime loads OpenSSL for the first hash or certificate, and aborts the process if it is missing.</summary>
    private static void CheckOpenSsl()
    {
        foreach (string library in (string[])["libssl.so.3", "libssl.so.1.1"])
        {
            if (!NativeLibrary.TryLoad(library, out nint handle)) continue;
            NativeLibrary.Free(handle);
            return;
        }

        throw new ConfigException("OpenSSL is not installed: cannot load libssl.so.3. Install the libssl3 or openssl-libs package");
    }

    private static void CheckProtocol(int version)
    {
        if (version is >= MinProtocol and <= MaxProtocol) return;
        string direction = version < MinProtocol ? "low" : "high";
        throw new ConfigException($"Protocol version '{version}' too {direction}. Must be in range: [{MinProtocol}, {MaxProtocol}]");
    }
}
