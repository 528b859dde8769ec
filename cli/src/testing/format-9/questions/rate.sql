-- Households that buy coffee
SELECT young, count(*) AS households, 100.0 * count(*) FILTER (WHERE buys) / count(*) AS rate
FROM (
  SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS buys
  FROM retail.purchase GROUP BY subject
) household
GROUP BY 1 ORDER BY 1
