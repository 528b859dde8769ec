-- Monthly sales of coffee
SELECT date_trunc('month', purchase_day) AS month, sum(spend) AS sales FROM retail.purchase
WHERE category = 'COFFEE' AND purchase_day BETWEEN '2017-01-01' AND '2017-12-31'
GROUP BY 1 ORDER BY 1;

-- Households that bought coffee, by age and brand
SELECT age_group, brand, count(DISTINCT subject) AS households FROM retail.purchase
WHERE category = 'COFFEE' AND brand IS NOT NULL
GROUP BY 1, 2 ORDER BY 1, 2;
