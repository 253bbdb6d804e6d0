using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>The file in which somebody leaves the intro token of a client agent.</summary>
internal static class IntroTokenFile
{
    /// <summary>The token, or why there is none.</summary>
    public static RpcResult<string> Read(string path)
    {
        try
        {
            string token = TextFile.Read(path).Trim();
            return token.Length > 0 ? RpcResult<string>.Ok(token) : RpcResult<string>.Fail($"{path} is empty");
        }
        catch (Exception fault) when (GoErrors.IsFileFault(fault))
        {
            return RpcResult<string>.Fail(GoErrors.File("open", path, fault));
        }
    }
}
