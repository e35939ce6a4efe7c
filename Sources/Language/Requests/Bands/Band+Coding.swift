import Basics

// Plans store a band as one flat object. Released plans and other nodes depend on these keys.

extension Band: Codable {
    private enum CodingKeys: String, CodingKey {
        case file, number, grid, sample, radiometry, isClasses, unit, parts, chunks, tiling, classes, months
        case halvings, coarser, nodata, gaps, assumesFill, zero, companions, flags, coding, maskNumbers
        case method, accumulation, kind, isInferred
        case isRawQualityBand = "isMask"
    }

    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        func optional<Value: Decodable>(_ key: CodingKeys) throws -> Value? {
            try fields.decodeIfPresent(Value.self, forKey: key)
        }
        file = try fields.decode(SourceFile.self, forKey: .file)
        number = try fields.decode(Int.self, forKey: .number)
        grid = try fields.decode(Grid.self, forKey: .grid)
        sample = try fields.decode(SampleType.self, forKey: .sample)
        radiometry = try fields.decode(Radiometry.self, forKey: .radiometry)
        nodata = Nodata(try optional(.nodata))
        nodata.assumesFill = try optional(.assumesFill) ?? false
        nodata.companions = try optional(.companions) ?? []
        nodata.gaps = try optional(.gaps)
        nodata.zero = try optional(.zero)
        isClasses = try optional(.isClasses)
        isRawQualityBand = try optional(.isRawQualityBand)
        unit = try optional(.unit)
        method = try optional(.method)
        accumulation = try optional(.accumulation)
        classes = try optional(.classes)
        kind = try optional(.kind)
        isInferred = try optional(.isInferred)
        months = try optional(.months)
        parts = try optional(.parts)
        chunks = try optional(.chunks)
        tiling = try optional(.tiling)
        halvings = try optional(.halvings)
        coarser = try optional(.coarser)
        if let numbers: MaskNumbers = try optional(.maskNumbers) { decoding = .numbers(numbers) }
        if let name: QualityFlags = try optional(.flags) { decoding = .flags(name.coding) }
        if let coding: MaskCoding = try optional(.coding) { decoding = .flags(coding) }
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(file, forKey: .file)
        try fields.encode(number, forKey: .number)
        try fields.encode(grid, forKey: .grid)
        try fields.encode(sample, forKey: .sample)
        try fields.encode(radiometry, forKey: .radiometry)
        try fields.encodeIfPresent(nodata.value, forKey: .nodata)
        try fields.encodeIfPresent(nodata.gaps, forKey: .gaps)
        try fields.encodeIfPresent(nodata.zero, forKey: .zero)
        try fields.encodeIfPresent(isClasses, forKey: .isClasses)
        try fields.encodeIfPresent(isRawQualityBand, forKey: .isRawQualityBand)
        try fields.encodeIfPresent(unit, forKey: .unit)
        try fields.encodeIfPresent(method, forKey: .method)
        try fields.encodeIfPresent(accumulation, forKey: .accumulation)
        try fields.encodeIfPresent(classes, forKey: .classes)
        try fields.encodeIfPresent(kind, forKey: .kind)
        try fields.encodeIfPresent(isInferred, forKey: .isInferred)
        try fields.encodeIfPresent(months, forKey: .months)
        try fields.encodeIfPresent(parts, forKey: .parts)
        try fields.encodeIfPresent(chunks, forKey: .chunks)
        try fields.encodeIfPresent(tiling, forKey: .tiling)
        try fields.encodeIfPresent(halvings, forKey: .halvings)
        try fields.encodeIfPresent(coarser, forKey: .coarser)
        if nodata.assumesFill { try fields.encode(true, forKey: .assumesFill) }
        if !nodata.companions.isEmpty { try fields.encode(nodata.companions, forKey: .companions) }
        if case .numbers(let numbers) = decoding { try fields.encode(numbers, forKey: .maskNumbers) }
        guard let coding = decoding?.coding else { return }
        guard let name = QualityFlags(coding) else { return try fields.encode(coding, forKey: .coding) }
        try fields.encode(name, forKey: .flags)
    }
}
