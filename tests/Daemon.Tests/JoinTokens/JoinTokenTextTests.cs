using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.JoinTokens;

namespace Consul.Fast.Daemon.Tests.JoinTokens;

public sealed class JoinTokenTextTests
{
    private static readonly JoinToken s_client =
        new() { Datacenter = "dc1", JoinSecret = "7fdf43ad-07bf-5962-d2d1-69714626ece3", CaHash = "j2QfKLFn084nsGnVhCqz/9iOOMO0bKcndivUOz1sSmM=" };

    /// <summary>Operators store tokens, so this text must stay valid.</summary>
    [Fact]
    public void Format_is_stable() => Assert.Equal(s_client, Parse(
        "cf-client.iKZDYUhhc2jaACxqMlFmS0xGbjA4NG5zR25WaENxei85aU9PTU8wYktjbmRpdlVPejFzU21NPapEYXRhY2VudGVyo2RjMahEbnNOYW1lc8CmRXhwaXJ5A"
        + "KlHb3NzaXBLZXmgpklzc3VlcqCqSm9pblNlY3JldNoAJDdmZGY0M2FkLTA3YmYtNTk2Mi1kMmQxLTY5NzE0NjI2ZWNlM7BNYW5hZ2VtZW50U2VjcmV0oA.ee344965"));

    [Fact]
    public void Random_tokens_are_one_shell_word_and_survive_wrapping()
    {
        var random = new Random(Samples.Seed);
        for (int round = 0; round < 200; round++)
        {
            JoinToken token = s_client with { Datacenter = Text(), Issuer = Text(), ManagementSecret = Text(), Expiry = random.NextInt64() };
            string text = JoinTokenText.Format(token);

            Assert.Matches($"^cf-{token.Kind}[A-Za-z0-9._-]+$", text);
            Assert.Equal(token, Parse(text.Insert(random.Next(text.Length), "\r\n ") + "\n"));
        }

        string Text() => random.GetString("aZ09-\n\"$é", random.Next(3) * random.Next(40));
    }

    [Fact]
    public void Every_truncation_is_named()
    {
        string text = JoinTokenText.Format(s_client);
        for (int length = "cf-client".Length; length < text.Length; length++)
            Assert.Equal("token is truncated. Copy the whole token", Reject(text[..length]));
    }

    [Fact]
    public void Every_typing_error_is_named()
    {
        string text = JoinTokenText.Format(s_client);
        foreach (int position in Enumerable.Range(0, text.Length).Skip("cf-client.".Length).Where(position => text[position] != '.'))
        {
            string mistyped = $"{text[..position]}{(text[position] == 'a' ? 'b' : 'a')}{text[(position + 1)..]}";
            Assert.StartsWith("token is mistyped", Reject(mistyped), StringComparison.Ordinal);
        }

        Assert.StartsWith("token is mistyped", Reject(text.Replace("cf-client", "cf-server", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/run/secrets/client.token")]
    [InlineData("11111111-2222-3333-4444-555555555555")]
    public void Other_text_is_not_repeated(string text)
    {
        string error = Reject(text);

        Assert.Contains("is not a join token", error, StringComparison.Ordinal);
        Assert.Contains("CONSUL_FAST_ACL_JOIN_TOKEN_FILE", error, StringComparison.Ordinal);
        Assert.DoesNotContain(text, error, StringComparison.Ordinal);
    }

    private static JoinToken Parse(string text) => JoinTokenText.Parse(text, "token");

    private static string Reject(string text) => Assert.Throws<ConfigException>(() => Parse(text)).Message;
}
