using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>The file that contains a client agent's intro token.</summary>
internal static class IntroTokenFile
{
    /// <summary>Returns the token, or an error if the file is empty or unreadable.</summary>
    public static RpcResult<string> Read(string path)
    {
        try
        {
            string token = TextFile.Read(path).Trim();
            return token.Length > 0 ? RpcResult<string>.Ok(token) : RpcResult<string>.Fail($"{path} is empty");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return RpcResult<string>.Fail(GoErrors.File("open", path, ex));
        }
    }
}
