using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A token resolver whose results the test supplies.</summary>
internal sealed class ScriptedResolver : ITokenResolver
{
    public Func<string, Task<ResolvedToken>> Resolve { get; set; } = null!;

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(Resolve(secret));
}
