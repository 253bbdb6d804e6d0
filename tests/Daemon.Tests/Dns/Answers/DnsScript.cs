using System.Text;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>
/// Runs a script of DNS queries and their full expected responses. Each block is a line with the name and type, followed by the output of
/// <see cref="DnsMessage.Text"/> with sorted sections and without the question or the EDNS record. Blank lines separate the blocks.
/// </summary>
internal static class DnsScript
{
    public static async Task CheckAsync(DnsLab lab, string script)
    {
        string expected = script.ReplaceLineEndings("\n").Trim('\n') + "\n";
        var actual = new StringBuilder();
        foreach (string block in expected.Split("\n\n", StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = block.Split('\n')[0].Split(' ');
            DnsMessage response = await lab.QueryAsync(words[0], words[1]);
            if (actual.Length > 0) actual.Append('\n');
            actual.Append(string.Join(' ', words)).Append('\n').Append(Plain(response));
        }

        Assert.Equal(expected, actual.ToString());
    }

    public static string Plain(DnsMessage response)
    {
        string[][] sections = [.. response.Records.Select(static section =>
            section.Where(static record => !record.Contains(" OPT ", StringComparison.Ordinal)).Order(StringComparer.Ordinal).ToArray())];
        return (response with { Question = "", Records = sections }).Text;
    }
}
