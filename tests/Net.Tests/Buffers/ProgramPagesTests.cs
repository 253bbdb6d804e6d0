using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Tests.Buffers;

public sealed class ProgramPagesTests
{
    [Fact]
    public void Only_pages_that_the_file_has_too_are_given_up()
    {
        const string mappings = """
            1000-2000 r--p 00000000 fe:00 7    /opt/my bin/consul-fast
            Rss:                   4 kB
            Anonymous:             0 kB
            2000-a000 r-xp 00001000 fe:00 7    /opt/my bin/consul-fast
            Anonymous:             0 kB
            VmFlags: rd ex mr mw me
            a000-b000 r--p 00009000 fe:00 7    /opt/my bin/consul-fast
            Anonymous:             4 kB
            b000-c000 rw-p 0000a000 fe:00 7    /opt/my bin/consul-fast
            Anonymous:             0 kB
            c000-d000 r--p 00000000 00:00 0
            Anonymous:             0 kB
            d000-e000 r-xp 00000000 fe:00 8    /other/opt/my bin/consul-fast
            Anonymous:             0 kB
            """;
        Assert.Equal([(0x1000, 0x2000), (0x2000, 0xa000)], ProgramPages.Of(mappings.Split('\n'), "/opt/my bin/consul-fast").Ranges);
    }

    [Fact]
    public void This_program_goes_on_without_its_pages()
    {
        var pages = ProgramPages.Find();
        pages.Release();
        Assert.NotEmpty(pages.Ranges);
        Assert.Equal(pages.Ranges, ProgramPages.Find().Ranges);
    }
}
