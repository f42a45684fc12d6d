namespace K8sConsul.Template.Functions.Tests;

/// <summary>Sprig, row by row of its table.</summary>
public sealed class SprigTests
{
    [Theory]
    [InlineData("[{{trim \" a \"}}]{{trimAll \"$\" \"$5$\"}}{{trimPrefix \"-\" \"-a\"}}{{trimSuffix \"-\" \"a-\"}}", "[a]5aa")]
    [InlineData("{{upper \"aé\"}}{{lower \"AÉ\"}}{{title \"hello wORLD\"}}{{untitle \"Hello World\"}}", "AÉaéHello WORLDhello world")]
    [InlineData("{{repeat 3 \"ab\"}}|{{repeat 0 \"a\"}}|{{substr 1 3 \"hello\"}}|{{substr -1 2 \"hello\"}}|{{substr 2 -1 \"hello\"}}|{{substr 0 99 \"hi\"}}", "ababab||el|he|llo|hi")]
    [InlineData("{{repeat -1 \"a\"}}", "! error calling repeat: strings: negative Repeat count")]
    [InlineData("{{trunc 3 \"hello\"}}|{{trunc -3 \"hello\"}}|{{trunc 9 \"hi\"}}|{{trunc -9 \"hi\"}}|{{trunc 63 \"a-\" | trimSuffix \"-\"}}", "hel|llo|hi|hi|a")]
    [InlineData("{{abbrev 5 \"hello world\"}}|{{abbrev 3 \"hello\"}}|{{abbrevboth 5 10 \"1234 5678 9123\"}}", "he...|hello|...5678...")]
    [InlineData("{{contains \"b\" \"abc\"}}{{hasPrefix \"a\" \"abc\"}}{{hasSuffix \"c\" \"abc\"}}{{replace \" \" \"-\" \"a b c\"}}", "truetruetruea-b-c")]
    [InlineData("{{quote \"a\\\"b\" 1 nil true}} {{squote \"a\" nil 1}} {{cat \"a\" nil 1 .l}}", "\"a\\\"b\" \"1\" \"true\" 'a' '1' a 1 [1 2 3]")]
    [InlineData("{{indent 2 \"a\\n\\nb\"}}|{{nindent 2 \"a\"}}|{{hello}}", "  a\n  \n  b|\n  a|Hello!")]
    [InlineData("{{nospace \" a b \"}}{{initials \"First Try\"}}{{wrap 5 \"aaa bbb ccc\"}}|{{wrapWith 3 \"-\" \"abcdefg\"}}", "abFTaaa\nbbb\nccc|abc-def-g")]
    [InlineData("{{$b := bytes \"hi\"}}{{quote $b}}{{squote $b}}{{cat $b}}{{toStrings $b}}{{join \",\" $b}}", "\"hi\"'[104 105]'[104 105][104 105]104,105")]
    [InlineData("{{plural \"one\" \"many\" 1}}{{plural \"one\" \"many\" 2}}{{swapcase \"aBc\"}}", "onemanyAbC")]
    [InlineData("{{wrapWith 2 \"\" \"abc\"}}", "ab\nc")]
    [InlineData("{{snakecase \"FirstName\"}} {{kebabcase \"FirstName\"}} {{camelcase \"http_server\"}} {{snakecase \"HTTPServer\"}}", "first_name first-name HttpServer http_server")]
    public void Texts(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("FirstName", "first_name", "FirstName")]
    [InlineData("HTTPServer", "http_server", "Httpserver")]
    [InlineData("GO_PATH v", "go_path_v", "GoPathV")]
    [InlineData("http2xx", "http_2xx", "Http2xx")]
    [InlineData("HTTP20xOK", "http_20x_ok", "Http20xOK")]
    [InlineData("Bld4Floor3rd", "bld4_floor_3rd", "Bld4Floor3rd")]
    [InlineData("_my--app_", "_my__app_", "_My-App_")]
    [InlineData("a.B,c2", "a.b,c2", "A.B,c2")]
    [InlineData("A1é日本B", "a_1é_日本_b", "A1é日本B")]
    [InlineData("", "", "")]
    public void Words(string text, string snake, string camel)
    {
        string quoted = Go.GoText.Quote(text);
        Assert.Equal(snake, Sample.Run($"{{{{snakecase {quoted}}}}}", Sample.Sprig));
        Assert.Equal(snake.Replace('_', '-'), Sample.Run($"{{{{kebabcase {quoted}}}}}", Sample.Sprig));
        Assert.Equal(camel, Sample.Run($"{{{{camelcase {quoted}}}}}", Sample.Sprig));
    }

    [Theory]
    [InlineData("{{regexMatch \"^a+$\" \"aaa\"}}{{regexFind \"[a-z]+\" \"12ab34cd\"}}{{regexFindAll \"[0-9]\" \"1a2b3\" 2}}{{regexFindAll \"[0-9]\" \"1a2\" -1}}", "trueab[1 2][1 2]")]
    [InlineData("{{regexReplaceAll \"a(x*)b\" \"-ab-axxb-\" \"${1}W\"}} {{regexReplaceAllLiteral \"a(x*)b\" \"-ab-axxb-\" \"${1}\"}}", "-W-xxW- -${1}-${1}-")]
    [InlineData("{{regexSplit \"z+\" \"pizza\" -1}}{{regexSplit \",\" \"a,b,c\" 2}}{{len (regexSplit \",\" \"a\" 0)}}{{regexSplit \"\" \"abc\" -1}}", "[pi a][a b,c]0[a b c]")]
    [InlineData("{{regexReplaceAll \" ?, ?\" \" a,,b\" \"-\"}}{{regexFind \"x?[ab]\" \"xcab\"}}{{regexFindAll \"(a)|b\" \"\" -1}}", " a--ba[]")]
    [InlineData("{{regexQuoteMeta \"1.2+3\"}}{{mustRegexFind \"b\" \"abc\"}}{{regexMatch \"(\" \"a\"}}", "1\\.2\\+3bfalse")]
    [InlineData("{{mustRegexMatch \"(\" \"a\"}}", "! error calling mustRegexMatch: error parsing regexp: missing closing ): `(`")]
    [InlineData("{{regexMatch \"^.{1,253}$\" \"a\"}}{{regexMatch `^\\pL{300}$` \"a\"}}", "truefalse")]
    [InlineData("{{mustRegexMatch `\\pL{300}` \"a\"}}", "false")]
    [InlineData("{{regexFind \"(\" \"a\"}}", "! error calling regexFind: regexp: Compile(`(`): error parsing regexp: missing closing ): `(`")]
    public void Patterns(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("{{join \"-\" .l}}{{join \",\" .la}}{{join \",\" \"a\"}}{{splitList \",\" \"a,b\"}}{{(split \"$\" \"a$b\")._1}}{{splitn \"$\" 2 \"a$b$c\"}}", "1-2-31,a,2.5,truea[a b]bmap[_0:a _1:b$c]")]
    [InlineData("{{sortAlpha .ls}}{{toStrings .l}}{{printf \"%T\" (toStrings .l)}}", "[a b][1 2 3][]string")]
    [InlineData("{{default \"d\" \"\"}}{{\"v\" | default \"d\"}}{{default 1 nil}}{{empty .e}}{{empty .l}}{{coalesce 0 \"\" \"a\" \"b\"}}", "dv1truefalsea")]
    [InlineData("{{all 1 \"a\" true}}{{all 1 0}}{{any 0 1}}{{any}}{{ternary \"a\" \"b\" true}}{{false | ternary \"a\" \"b\"}}", "truefalsetruefalseab")]
    [InlineData("{{fail \"no good\"}}", "! error calling fail: no good")]
    [InlineData("{{list 1 \"a\" nil}}{{first .l}}{{last .l}}{{rest .l}}{{initial .l}}{{first (list)}}", "[1 a <nil>]13[2 3][1 2]<no value>")]
    [InlineData("{{append .l 4}}{{prepend .l 0}}{{concat .l (list \"a\")}}{{reverse .l}}{{uniq (list 1 1 \"a\" \"a\" 2)}}{{compact (list 1 0 \"\" \"a\" nil)}}", "[1 2 3 4][0 1 2 3][1 2 3 a][3 2 1][1 a 2][1 a]")]
    [InlineData("{{without .l 1 3}}{{has 2 .l}}{{has 4 .l}}{{has \"2\" .l}}{{slice .l 1}}{{slice .l 1 2}}{{slice .l}}{{chunk 2 .l}}", "[2]truefalsefalse[2 3][2][1 2 3][[1 2] [3]]")]
    [InlineData("{{until 3}}{{until -3}}{{untilStep 3 9 2}}{{untilStep 5 0 -2}}{{untilStep 0 5 0}}{{printf \"%T\" (until 1)}}", "[0 1 2][0 -1 -2][3 5 7][5 3 1][][]int")]
    [InlineData("{{seq 3}}|{{seq -1}}|{{seq 2 4}}|{{seq 0 2 6}}|{{seq 5 3}}|{{seq 5 1 3}}|{{seq}}", "1 2 3|1 0 -1|2 3 4|0 2 4 6|5 4 3||")]
    [InlineData("{{first \"a\"}}", "! error calling first: Cannot find first on type string")]
    [InlineData("{{mustRest 1}}", "! error calling mustRest: Cannot find rest on type int")]
    [InlineData("{{append 1 1}}", "! error calling append: Cannot push on type int")]
    [InlineData("{{slice .l 2 9}}", "! error calling slice: reflect.Value.Slice: slice index out of bounds")]
    [InlineData("{{slice .l 1.0 \"2\"}}{{rest (list)}}{{initial (list)}}{{first (rest (list 1))}}", "[2][][]<no value>")]
    [InlineData("{{reverse 1}}", "! error calling reverse: Cannot find reverse on type int")]
    [InlineData("{{uniq \"a\"}}", "! error calling uniq: Cannot find uniq on type string")]
    [InlineData("{{without true}}", "! error calling without: Cannot find without on type bool")]
    [InlineData("{{first nil}}", "! error calling first: runtime error: invalid memory address or nil pointer dereference")]
    [InlineData("{{chunk 0 .l}}", "! error calling chunk: runtime error: makeslice: len out of range")]
    [InlineData("{{concat .l 1}}", "! error calling concat: Cannot concat type int as list")]
    public void Lists(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("{{dict \"a\" 1 \"b\"}}{{$d := dict \"a\" 1}}{{get $d \"a\"}}{{get $d \"z\"}}|{{$_ := set $d \"b\" 2}}{{$d}}{{$_ := unset $d \"a\"}}{{$d}}{{hasKey $d \"b\"}}", "map[a:1 b:]1|map[a:1 b:2]map[b:2]true")]
    [InlineData("{{$d := dict \"b\" 1 \"a\" 2}}{{keys $d | sortAlpha}}{{values (dict \"a\" 5)}}{{pick $d \"a\" \"z\"}}{{omit $d \"a\"}}{{pluck \"a\" $d (dict) (dict \"a\" 3)}}", "[a b][5]map[a:2]map[b:1][2 3]")]
    [InlineData("{{$d := dict \"a\" 1 \"m\" (dict \"x\" 1)}}{{$_ := merge $d (dict \"a\" 2 \"b\" 2 \"m\" (dict \"x\" 2 \"y\" 3))}}{{$d}}", "map[a:1 b:2 m:map[x:1 y:3]]")]
    [InlineData("{{mergeOverwrite (dict \"a\" 1 \"m\" (dict \"x\" 1 \"z\" 9)) (dict \"a\" 2 \"m\" (dict \"x\" 2)) (dict \"a\" 3)}}", "map[a:3 m:map[x:2 z:9]]")]
    [InlineData("{{mergeOverwrite (dict \"b\" true \"n\" 1 \"s\" \"x\" \"l\" (list 1) \"m\" (dict \"k\" 1) \"z\" 1) (dict \"b\" false \"n\" 0 \"s\" \"\" \"l\" (list) \"m\" (dict) \"z\" nil)}}", "map[b:false l:[] m:map[k:1] n:0 s: z:<nil>]")]
    [InlineData("{{merge (dict \"a\" \"\" \"b\" 0 \"c\" false) (dict \"a\" nil \"b\" 2 \"c\" true \"d\" nil \"e\" 0)}}", "map[a: b:2 c:true e:0]")]
    [InlineData("{{$d := dict \"m\" (dict \"x\" 1)}}{{$c := deepCopy $d}}{{$_ := set $c.m \"x\" 2}}{{$d}}{{$c}}", "map[m:map[x:1]]map[m:map[x:2]]")]
    [InlineData("{{$d := dict \"a\" (dict \"b\" 1)}}{{dig \"a\" \"b\" \"no\" $d}}{{dig \"a\" \"z\" \"no\" $d}}{{dig \"z\" \"b\" \"no\" $d}}", "1nono")]
    [InlineData("{{deepCopy nil}}", "! error calling deepCopy: reflect: call of reflect.Value.Type on zero Value")]
    [InlineData("{{dig \"a\" 1}}", "! error calling dig: dig needs at least three arguments")]
    [InlineData("{{dig \"a\" \"b\" \"no\" (dict \"a\" \"text\")}}", "! error calling dig: interface conversion: interface {} is string, not map[string]interface {}")]
    public void Dicts(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("{{add 1 \"2\" 3.9}} {{add1 \"4\"}} {{sub 5 3}} {{mul 2 \"3\" 4}} {{div 7 2}} {{mod 7 4}} {{add \"x\" 1}} {{printf \"%T\" (add 1)}}", "6 5 2 24 3 3 1 int64")]
    [InlineData("{{div 1 0}}", "! error calling div: runtime error: integer divide by zero")]
    [InlineData("{{addf 0.1 0.2}} {{subf 1 0.9}} {{mulf 1.1 3}} {{divf 1 3}} {{max 1 3 2}} {{min 3 1}} {{maxf 1 1.5}} {{minf 2 0.5}}", "0.3 0.1 3.3 0.3333333333333333 3 1 1.5 0.5")]
    [InlineData("{{divf 0.3 0.1}} {{addf 0.1234567890123456 0}} {{mulf 1e-7 3}} {{addf 1e-300 1}}", "3 0.1234567890123456 3e-07 1")]
    [InlineData("{{mulf 0 -5}}{{divf 0 -5}}{{subf 1 1}}", "000")]
    [InlineData("{{ceil 1.2}} {{floor 1.8}} {{round 3.14159 2}} {{round 2.5 0}} {{round 3.45 1 0.9}} {{int \"7\"}} {{int64 7.9}} {{float64 \"1.5\"}} {{atoi \"12\"}}{{atoi \"x\"}} {{toDecimal \"777\"}}", "2 1 3.14 3 3.4 7 7 1.5 120 511")]
    [InlineData("{{int \"0x10\"}} {{int \"3.0\"}} {{int true}} {{int nil}} {{printf \"%.0f\" 1e6}} {{int 1e6}}", "16 3 1 0 1000000 1000000")]
    [InlineData("{{kindOf .l}} {{kindOf .nil}} {{kindIs \"map\" .m}} {{typeOf \"a\"}} {{typeIs \"int\" 1}} {{typeOf .la}} {{deepEqual (list 1) (list 1)}} {{deepEqual 1 1.0}} {{toString 1}} {{toString nil}}", "slice invalid true string true []interface {} true false 1 <nil>")]
    [InlineData("{{typeIsLike \"semver.Version\" (semver \"1.2.3\")}}{{typeIsLike \"*semver.Version\" (semver \"1.2.3\")}}{{typeIs \"semver.Version\" (semver \"1.2.3\")}}", "truetruefalse")]
    public void Numbers_and_types(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("{{b64enc \"hé\"}} {{b64dec \"aMOp\"}} {{b64dec \"a\"}} {{b32enc \"hello\"}} {{b32dec \"NBSWY3DP\"}} {{b32enc \"a\"}} {{b32dec \"ME======\"}}", "aMOp hé illegal base64 data at input byte 0 NBSWY3DP hello ME====== a")]
    [InlineData("{{sha1sum \"a\"}} {{adler32sum \"Wikipedia\"}}", "86f7e437faa5a7fce15d1ddcb9eaeaea377667b8 300286872")]
    [InlineData("{{sha256sum \"\"}}", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855")]
    [InlineData("{{sha512sum \"\" | trunc 16}}", "cf83e1357eefb8bd")]
    [InlineData("{{toJson .m}} {{toJson \"<\"}} {{toRawJson \"<\"}} {{(fromJson \"{\\\"a\\\":[1]}\").a}} {{fromJson \"{\"}}", "{\"a\":1,\"b\":2} \"\\u003c\" \"<\" [1] <no value>")]
    [InlineData("{{toPrettyJson .m}}", "{\n  \"a\": 1,\n  \"b\": 2\n}")]
    [InlineData("{{mustFromJson \"{\"}}", "! error calling mustFromJson: unexpected end of JSON input")]
    [InlineData("{{base \"/a/b.txt\"}} {{dir \"/a/b\"}} {{ext \"a.tar.gz\"}} {{clean \"/a/../b/./c\"}} {{isAbs \"/a\"}}{{isAbs \"a\"}} {{base \"\"}} {{base \"/\"}} {{dir \"a\"}} {{clean \"../a\"}} {{osBase \"/x/y\"}}", "b.txt /a .gz /b/c truefalse . / . ../a y")]
    [InlineData("{{(urlParse \"http://u:p@h.com:80/a%20b?q=1#f\")}}", "map[fragment:f host:h.com:80 hostname:h.com opaque: path:/a b query:q=1 scheme:http userinfo:u:p]")]
    [InlineData("{{urlParse \"/a%zz\"}}", "! error calling urlParse: unable to parse url: parse \"/a%zz\": invalid URL escape \"%zz\"")]
    [InlineData("{{urlParse \":80#f\"}}", "! error calling urlParse: unable to parse url: parse \":80\": missing protocol scheme")]
    [InlineData("{{urlJoin (urlParse \"http://u@h.com:80/a%20b?q=1#f\")}} {{urlJoin (dict \"scheme\" \"http\" \"host\" \"host:80\" \"path\" \"/path\" \"query\" \"query\" \"fragment\" \"fragment\")}}", "http://u@h.com:80/a%20b?q=1#f http://host:80/path?query#fragment")]
    public void Encodings_and_paths(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("{{semver \"v1.2.3-alpha.1+123\"}} {{$v := semver \"1.2.3-rc+b\"}}{{$v.Major}} {{$v.Minor}} {{$v.Patch}} {{$v.Prerelease}} {{$v.Metadata}} {{$v.Original}} {{semver \"1.4\"}}", "1.2.3-alpha.1+123 1 2 3 rc b 1.2.3-rc+b 1.4.0")]
    [InlineData("{{(semver \"1.2.3\").Compare (semver \"1.10.0\")}}", "-1")]
    [InlineData("{{semver \"x\"}}", "! error calling semver: Invalid Semantic Version")]
    [InlineData("{{semverCompare \"nope\" \"1.2.3\"}}", "! error calling semverCompare: improper constraint: nope")]
    [InlineData("{{semverCompare \">1\" \"x\"}}", "! error calling semverCompare: Invalid Semantic Version")]
    public void Versions(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Theory]
    [InlineData("1.2.3", "1.2.3", true)]
    [InlineData("=1.2.3", "v1.2.3", true)]
    [InlineData("!=1.2.3", "1.2.3", false)]
    [InlineData("!=1.x", "1.9.0", false)]
    [InlineData("!=1.2.x", "1.3.0", true)]
    [InlineData(">1.2", "1.2.9", false)]
    [InlineData(">1.2", "1.3.0", true)]
    [InlineData(">1", "1.9.9", false)]
    [InlineData("<1.2", "1.1.9", true)]
    [InlineData(">=1.2.0", "1.2.0", true)]
    [InlineData("<=1.2", "1.2.9", true)]
    [InlineData("<=1", "2.0.0", false)]
    [InlineData("~1.2.3", "1.2.9", true)]
    [InlineData("~1.2.3", "1.3.0", false)]
    [InlineData("~1", "1.9.0", true)]
    [InlineData("^1.2.3", "1.9.0", true)]
    [InlineData("^1.2.3", "2.0.0", false)]
    [InlineData("^0.2.3", "0.2.9", true)]
    [InlineData("^0.2.3", "0.3.0", false)]
    [InlineData("^0.0.3", "0.0.4", false)]
    [InlineData("^0", "0.9.0", true)]
    [InlineData("1.2.x", "1.2.7", true)]
    [InlineData("1.2.x", "1.3.0", false)]
    [InlineData("*", "7.0.0", true)]
    [InlineData("1.2 - 2.3.5", "2.3.5", true)]
    [InlineData("1.2 - 2.3.5", "2.4.0", false)]
    [InlineData(">=1.2, <2", "1.9.0", true)]
    [InlineData(">=1.2 <2", "2.0.0", false)]
    [InlineData("<1 || >= 2", "2.1.0", true)]
    [InlineData("<1 || >= 2", "1.5.0", false)]
    [InlineData(">=1.2 <2 || >=3 <4 !=3.5", "3.1.0", true)]
    [InlineData("^*", "2.0.0", false)]
    [InlineData("!=1.2.3", "1.2.4-rc.1", true)]
    [InlineData("!=1.2.x", "1.3.0-rc.1", false)]
    [InlineData(">=1.22.0", "1.23.0-gke.1", false)]
    [InlineData(">=1.22.0-0", "1.23.0-gke.1", true)]
    [InlineData(">=1.22-0", "v1.29.3-eks-abc", true)]
    public void Constraints(string constraint, string version, bool expected)
    {
        Assert.Equal(expected ? "true" : "false", Sample.Run($"{{{{semverCompare \"{constraint}\" \"{version}\"}}}}", Sample.Sprig));
    }

    [Theory]
    [InlineData("""{{duration 95}} {{duration (int64 95)}} {{duration "60"}}""", "0s 1m35s 1m0s")]
    [InlineData("""{{$t := toDate "2006-01-02" "2024-02-29"}}{{unixEpoch $t}} {{$t.Unix}} {{ago $t}}""", "1709164800 1709164800 13h4m5s")]
    [InlineData("""{{(toDate "2006-01-02" "2024-02-29" | mustDateModify "24h").Format "Jan 2"}}""", "Mar 1")]
    [InlineData("""{{$t := toDate "2006-01-02" "2024-02-30"}}{{$t.IsZero}} {{ago $t}}""", "true 2562047h47m16.854775807s")]
    [InlineData("""{{mustToDate "2006 15Z07:00" "2024 01+02:00"}}""", "2024-01-01 01:00:00 +0200 +0200")]
    [InlineData("""{{(mustToDate "2006 15Z07:00" "2024 01+02:00").UTC.Format "2006-01-02 15:04 MST"}}""", "2023-12-31 23:00 UTC")]
    [InlineData("""{{toDate "15:04" "13:05"}}""", "! error calling toDate: time: year outside of range [1,9999]")]
    [InlineData("""{{toDate "2006 -07" "0001 +02"}}""", "! error calling toDate: time: year outside of range [1,9999]")]
    [InlineData("""{{(toDate "2006 -07" "2024 +20").IsZero}}""", "true")]
    [InlineData("""{{mustDateModify "x" (toDate "2006" "2024")}}""", "! error calling mustDateModify: time: invalid duration \"x\"")]
    [InlineData("""{{randInt 10 20}} {{shuffle "abc"}}""", "15 acb")]
    [InlineData("{{randInt -9223372036854775808 9223372036854775807}}", "! error calling randInt: invalid argument to Intn")]
    public void Dates_and_random_values(string template, string expected) => Assert.Equal(expected, Sample.Run(template, Sample.Sprig));

    [Fact]
    public void A_date_without_a_zone_is_local()
    {
        TimeZoneInfo zone = TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(2), "east", "east");
        TemplateFunctions functions = new TemplateFunctions().AddSprig(Sample.Host with { LocalZone = zone });
        Assert.Equal("2023-12-31 22:00:00 +0000 UTC", Sample.Run("""{{(toDate "2006" "2024").UTC}}""", functions));
    }
}
