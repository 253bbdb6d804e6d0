using System.Collections.Frozen;

namespace Consul.Fast.Net.GoCompat;

/// <summary>The code point ranges of each Unicode script, such as <c>Greek</c> (Unicode 13).</summary>
internal static class UnicodeScripts
{
    private const string Digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";

    /// <summary>
    /// Script names, each followed by its delta-encoded ranges: the gap from the previous range's end, then the distance from the first to
    /// the last code point. Numbers are varints with five bits per digit, least significant first; a digit of 32 or more is followed by
    /// another.
    /// </summary>
    private const string Encoded =
        "Adlam wEW3H25951 Ahom wUB2q3e5f Anatolian_Hieroglyphs wwN2Ci Arabic wM14252d20202v29cp2H32x1N2L1x9k2hce2sNOY1N3iGbj_13R1F1dP" +
        "342C4AX3uyYT132q2120302923202070502020222120302020202021203326232320292g62242gR11 Armenian NF1B13N132AIZ14 Avestan wUy2R146 " +
        "Balinese wU6H25I1 Bamum wRF1T2FEM1Uh Bassa_Vah MSW2t35 Batak w-6P193 Bengali wI2327313l2620433831339051243o Bhaiksuki wwD282" +
        "I12dbs Bopomofo Gn1WMbG1N3v Brahmi wwA2J25tg0 Braille wwa_7 Buginese wM6r31 Buhid wW5j Canadian_Aboriginal ww5_jNhB2 Carian " +
        "wRw2M1 Caucasian_Albanian MFx2P1c0 Chakma wEA2Q12h Cham wMG1S1ad3933 Cherokee wZ4R235PXB1L2 Chorasmian MZz2r Common 0w2r5rK1" +
        "2e24o0w10yeC1643jR30a07020-j070f040x10Z40Bg0y41WC10Sc3z90ML12E21I6120KC10e083252230Cob3S22a4a2eivx2B122352q2gG125Skqam_sx8Pj" +
        "3v2E3xgO2-cb54202og753Y2140X21Q4fx1z1Z1_1w1M2M10V2D5xK6_1xEmx1D32C59R70x50Ic0f1PKk1N69ny12i23Q402vr5rab0K11x2626b4z825I148N2" +
        "cQ1I1B7qDDr1ZBj3ZW4R7bC13Z14g918t5W1U7jdS2aoE4Q22C2213031332b20262w22337262r232420462Pa3z93N1Oz5z2J2Y1zmH15z3de3e2e2A1bJ5V1p" +
        "21eH15881f5X4Tu9c4c4P3dU28blb5T1997D19t31L2U32N22C4dd344266ao86a2e6G1O42S1C19Ewxo0v_2 Coptic yvdNAaP366 Cuneiform wwE2VsD3K3" +
        "24cz6 Cypriot wwy25302H1214030 Cyrillic ww1A43E5NW58z50J20Ez4vxyu_2LYl1 Deseret wwx2L2 Devanagari wE2M25e3pxXD1v Dives_Akuru" +
        " wEC263037212t213ba9 Dogra wwC2X1 Duployan wwL3G36c488933 Egyptian_Hieroglyphs wwI2Kx128 Elbasan wEx2D1 Elymaic w_z2m Ethiop" +
        "ic wM4E2233620233E1233w1233620233e2U1233y23v4pDL6ma626262626262626zFv53535a626 Georgian wB4B120603G123NY2G132xy4B12060 Glago" +
        "litic wwbK12K1yZI362g362124 Gothic MVw2q Grantha wUA2327313l2621243831323070663644 Greek Mr3223320502022202j2-1ffDF64P1454R2" +
        "0xal353B135372020202u3Q12e2d352i3228E90_Ny10XKlK2i0wzQ1B2 Gujarati xQ2228222l26212439222230g33b86 Gunjala_Gondi wHD25212A121" +
        "2589 Gurmukhi xM2225513l26212121302451324083208g Han wQbp2U2dR6M1020q8f3Bu_J6x2YLkAEmJb3F3TEt1LwA1ZSF1z1Qx4cZ63xQ5fMF7wx3Zgz" +
        "L1GW4 Hangul wE4_7LN71y8Z2O3uy2uyTtsAkzZadm5M1BZ9u45353532 Hanifi_Rohingya wEz2D199 Hanunoo wV5k Hatran wDy2i2164 Hebrew NI1" +
        "S19q55FFZ1p2420212129 Hiragana xycR272yX_2Z8O12KBg0 Imperial_Aramaic wyy2l28 Inherited woL3S81Bear0xn3YG4gMg22c26507041D6V12" +
        "4Jg1z6w1WV33I31CHP1fhdMu0z70Xy40INL12i736v3PWHoL7 Inscriptional_Pahlavi wXy2i67 Inscriptional_Parthian wWy2l37 Javanese wIG1" +
        "J23951 Kaithi wAA2x2c0 Kannada wA3c222m29243822238180233921 Katakana xBcV232N7fN6K12T2LwP192I1zzI10Ab3 Kayah_Li wEG1J120 Kha" +
        "roshthi wMy232167222s325988 Khitan_Small_Script A_X20YU6Re Khmer wY5Z23979Dfv Khojki wMA2h2H1 Khudawadi MRA2W169 Lao xQ31202" +
        "42n202m3420253933 Latin x2p7pM10g06m2u2weE14YM6B17M1636c2B2y2_7Ob0e0hcK4170s0iE1US2vzRuB34Q138H1aNpG12823TYj6Xw1p7p Lepcha w" +
        "w7T14e42 Limbu wE6u2b5b504b Linear_A wMx2S9alb7 Linear_B www2b2p2i212e3dz1W3 Lisu MCF1L1NRu0 Lycian wQw2s Lydian wFy2p60 Mah" +
        "ajani MGA2C1 Makasar wTD2o Malayalam wE3c222O122255f3p Mandaic wy2r30 Manichaean wSy2C15b Marchen MzD2v3l2d Masaram_Gondi wE" +
        "D26212H140212899 Medefaidrin wOX2W2 Meetei_Mayek wTG1mG6J139 Mende_Kikakui wwW3A63f Meroitic_Cursive wJy2n5j3J1 Meroitic_Hie" +
        "roglyphs wIy2v Miao wUX2G25U18g Modi wMB2A2c9 Mongolian ww613028297U28G1SJ_1c Mro wOW2u2951 Multani wQA2620232e2a Myanmar ww" +
        "4_4xGC1uy3v Nabataean wAy2u98 Nandinagari wJC273J13a New_Tai_Lue wI6H15p7a41 Newa wwB2X224 Nko w-1W132 Nushu x_X20LIgHc Nyia" +
        "keng_Puachue_Hmong wEU3I14d3951 Ogham wQ5s Ol_Chiki My7L1 Old_Hungarian wAz2O1eO185 Old_Italic wUw2z1a2 Old_North_Arabian wQ" +
        "y2v Old_Permic MWw2G1 Old_Persian wZw2z15d Old_Sogdian wUz2D1 Old_South_Arabian wPy2v Old_Turkic wwz2E2 Oriya xU2227313l2621" +
        "243831328251243h Osage MBx2z15z1 Osmanya wAx2t39 Pahawh_Hmong wUW2B2b9262k6i Palmyrene wzy2v Pau_Cin_Hau wSC2U1 Phags_Pa wyG" +
        "1T1 Phoenician wEy2r40 Psalter_Pahlavi wYy2h83d6 Rejang MFG1z1c0 Runic wR5G24a Samaritan ww2J13e Saurashtra wAG1B29b Sharada" +
        " wIA2_2 Shavian Myx2L1 Siddham wIB2R13B1 SignWriting wwS3Hkg42e Sinhala xI322h4n282036405520277932J_w2j Sogdian MVz2F1 Sora_" +
        "Sompeng MCA2o89 Soyombo MOC2O2 Sundanese wY6_1x87 Syloti_Nagri wwG1I1 Syriac wU1d2X132N8a Tagalog wU5c26 Tagbanwa wX5c2221 T" +
        "ai_Le MG6t34 Tai_Tham wN6-12s3a797d Tai_Viet wQG1y2p4 Takri wQB2U189 Tamil yY2125422341202141424b5442233070fkC-A2N1e0 Tangut" +
        " w_X20w1T_59_nxg8 Telugu ww3c222m2f4722238122633988 Thaana wY1N1 Thai xM3V16r Tibetan wU3D22z15C12z12e2651 Tifinagh MFbT181f" +
        "0 Tirhuta wAB2D299 Ugaritic wYw2t20 Vai wEF1H9 Wancho wSU3V160 Warang_Citi wBC2O2d0 Yezidi wQz2F12231 Yi wwE1IA14S1 Zanabaza" +
        "r_Square wMC2D2";

    private static readonly FrozenDictionary<string, string> s_scripts = Encoded.Split(' ').Chunk(2)
        .ToFrozenDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal);

    /// <returns>Null if the script name is unknown.</returns>
    public static List<(int Low, int High)>? GetRanges(string name)
    {
        if (!s_scripts.TryGetValue(name, out string? encoded)) return null;
        var ranges = new List<(int, int)>();
        int position = 0;
        int last = 0;
        while (position < encoded.Length)
        {
            int low = last + Number(encoded, ref position);
            last = low + Number(encoded, ref position);
            ranges.Add((low, last));
        }

        return ranges;
    }

    private static int Number(string encoded, ref int position)
    {
        int number = 0;
        for (int shift = 0; ; shift += 5)
        {
            int digit = Digits.IndexOf(encoded[position++], StringComparison.Ordinal);
            number |= (digit & 31) << shift;
            if (digit < 32) return number;
        }
    }
}
